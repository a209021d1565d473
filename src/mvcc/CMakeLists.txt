etcd_module(mvcc TEST_DEPS etcd_base_testing)
