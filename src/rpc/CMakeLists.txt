etcd_module(rpc LIBRARIES nghttp2 z TEST_DEPS etcd_rpc_testing etcd_tls_testing nghttp2 z)
if(NOT BUILD_TESTING)
  return()
endif()

# Clients for tests and benchmarks.
etcd_test_helpers(rpc testing/h2_client.cc testing/socket_client.cc)
target_link_libraries(etcd_rpc_testing PRIVATE nghttp2)

# What a call costs: see README.md.
add_executable(rpc_echo EXCLUDE_FROM_ALL testing/echo_server.cc)
target_link_libraries(rpc_echo PRIVATE etcd_rpc)
