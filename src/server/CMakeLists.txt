etcd_module(server DEPS base cluster config node tls rpc dns cli client proxy api member
            TEST_DEPS etcd_base_testing etcd_api_testing etcd_rpc_testing etcd_tls_testing)

etcd_program(etcd main.cc LIBRARIES etcd_server)
if(NOT ETCD_SANITIZE)
  target_link_libraries(etcd PRIVATE jemalloc)
endif()
install(FILES ${CMAKE_SOURCE_DIR}/packaging/etcd.service DESTINATION lib/systemd/system)
