etcd_module(cluster LIBRARIES crypto)
