etcd_module(gateway LIBRARIES crypto TEST_DEPS etcd_rpc_testing etcd_proto)
