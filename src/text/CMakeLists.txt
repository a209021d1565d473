etcd_module(text)
