etcd_module(wal TEST_DEPS etcd_base_testing)
