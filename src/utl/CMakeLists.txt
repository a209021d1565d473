etcd_module(utl DEPS base raft wal bolt mvcc cluster apply datadir archive restore s3 node policy rpc dns cli client kube config TEST_DEPS etcd_base_testing etcd_apply_testing)

etcd_program(etcdutl main.cc LIBRARIES etcd_utl)
