etcd_module(kube DEPS base client LIBRARIES z)
