etcd_module(pki LIBRARIES crypto)
