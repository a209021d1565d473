etcd_module(ctl)
etcd_program(etcdctl main.cc LIBRARIES etcd_ctl)
