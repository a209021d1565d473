etcd_module(lease)
