etcd_module(ticket TEST_DEPS etcd_base_testing)
