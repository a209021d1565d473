etcd_module(dns LIBRARIES resolv)
