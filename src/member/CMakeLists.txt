etcd_module(member
            DEPS base wal lease cluster config apply datadir node policy peer tls rpc dns client api archive restore s3 trace console
            TEST_DEPS etcd_base_testing etcd_node_testing etcd_api_testing etcd_rpc_testing etcd_tls_testing)
