etcd_module(trace)
