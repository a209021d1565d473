etcd_module(auth LIBRARIES crypt crypto TEST_DEPS etcd_base_testing)
