etcd_module(api TEST_DEPS etcd_api_testing)
if(NOT BUILD_TESTING)
  return()
endif()

# The services over a node that answers as the test tells it.
etcd_test_helpers(api testing/fake_node.cc testing/api_rig.cc testing/auth_world.cc)
target_link_libraries(etcd_api_testing PUBLIC etcd_rpc_testing etcd_base_testing etcd_proto GTest::gtest)
