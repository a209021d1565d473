etcd_module(reach)
