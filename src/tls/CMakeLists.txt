etcd_module(tls LIBRARIES ssl crypto resolv TEST_DEPS etcd_tls_testing ssl crypto)
if(NOT BUILD_TESTING)
  return()
endif()

# Certificates for the tests of this room and of others.
etcd_test_helpers(tls testing/authority.cc testing/made.cc testing/both_ends.cc)
target_link_libraries(etcd_tls_testing PRIVATE crypto)
