etcd_module(kube DEPS base cluster)
