etcd_module(datadir DEPS base wal bolt apply TEST_DEPS etcd_base_testing)
