etcd_module(ticket DEPS base cluster TEST_DEPS etcd_base_testing)
