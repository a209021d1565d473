etcd_module(doctor)
