etcd_module(ctl DEPS base cluster cli client dns rpc kube tls console)
etcd_program(etcdctl main.cc LIBRARIES etcd_ctl)
