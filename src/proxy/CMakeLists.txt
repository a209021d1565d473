etcd_module(proxy DEPS base mvcc cluster tls rpc client TEST_DEPS etcd_base_testing)
