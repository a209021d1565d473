etcd_module(s3 LIBRARIES crypto pugixml TEST_DEPS etcd_tls_testing)
if(NOT BUILD_TESTING)
  return()
endif()
# tests/e2e/archive/disaster_test.py runs the tests that need a storage.
set_tests_properties(s3 PROPERTIES ENVIRONMENT GTEST_FILTER=-StorageTest.*)
