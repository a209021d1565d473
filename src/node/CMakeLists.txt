etcd_module(node TEST_DEPS etcd_node_testing etcd_base_testing)
if(NOT BUILD_TESTING)
  return()
endif()

etcd_test_helpers(node testing/single_node.cc)
target_link_libraries(etcd_node_testing PUBLIC etcd_base_testing)
