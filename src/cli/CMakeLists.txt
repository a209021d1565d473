set_source_files_properties(product.cc PROPERTIES COMPILE_DEFINITIONS
  "ETCDPP_VERSION=\"${PROJECT_VERSION}\"")
etcd_module(cli)
