etcd_module(utl TEST_DEPS etcd_base_testing etcd_apply_testing)

etcd_program(etcdutl main.cc LIBRARIES etcd_utl)
