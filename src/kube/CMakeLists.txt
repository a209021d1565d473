etcd_module(kube LIBRARIES z)
