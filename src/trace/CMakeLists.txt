etcd_module(trace DEPS base)
