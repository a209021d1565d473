etcd_module(s3 DEPS base tls rpc cluster archive LIBRARIES crypto TEST_DEPS etcd_tls_testing)
