etcd_module(proxy TEST_DEPS etcd_base_testing)
