etcd_module(watch TEST_DEPS etcd_base_testing)
