etcd_module(restore DEPS base raft wal bolt mvcc cluster apply datadir archive)
