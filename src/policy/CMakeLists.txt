etcd_module(policy DEPS base raft wal bolt mvcc cluster apply datadir node ticket TEST_DEPS etcd_node_testing etcd_base_testing)
