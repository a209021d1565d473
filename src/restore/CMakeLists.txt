etcd_module(restore)
