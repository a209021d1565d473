etcd_module(node DEPS base raft wal bolt mvcc lease auth cluster apply datadir TEST_DEPS etcd_node_testing etcd_base_testing)

add_library(etcd_node_testing STATIC testing/single_node.cc)
target_link_libraries(etcd_node_testing PUBLIC etcd_node etcd_base_testing)
