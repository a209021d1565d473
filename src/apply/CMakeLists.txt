etcd_module(apply TEST_DEPS etcd_apply_testing)
if(NOT BUILD_TESTING)
  return()
endif()

# A state machine on a disk in memory, a naive model of it, and the language of the scripts.
etcd_test_helpers(apply testing/describe.cc testing/model.cc testing/scripted.cc)
target_link_libraries(etcd_apply_testing PUBLIC etcd_base_testing GTest::gtest)
