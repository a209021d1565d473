etcd_module(bolt TEST_DEPS etcd_base_testing)
