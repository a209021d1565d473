etcd_module(client DEPS base tls rpc TEST_DEPS etcd_rpc_testing)

# What programs elsewhere link (packaging/etcdppConfig.cmake.in): this room and those below it in one archive, of which a linker takes what it needs.
include(GNUInstallDirs)
include(CMakePackageConfigHelpers)
add_library(etcdpp STATIC $<TARGET_OBJECTS:etcd_client> $<TARGET_OBJECTS:etcd_rpc> $<TARGET_OBJECTS:etcd_tls>
            $<TARGET_OBJECTS:etcd_base>)
set_target_properties(etcdpp PROPERTIES LINKER_LANGUAGE CXX)
set(config_folder ${CMAKE_INSTALL_LIBDIR}/cmake/etcdpp)
configure_package_config_file(${CMAKE_SOURCE_DIR}/packaging/etcdppConfig.cmake.in ${CMAKE_CURRENT_BINARY_DIR}/etcdppConfig.cmake
                              INSTALL_DESTINATION ${config_folder} PATH_VARS CMAKE_INSTALL_LIBDIR CMAKE_INSTALL_INCLUDEDIR)
write_basic_package_version_file(${CMAKE_CURRENT_BINARY_DIR}/etcdppConfigVersion.cmake COMPATIBILITY SameMajorVersion)

install(TARGETS etcdpp ARCHIVE DESTINATION ${CMAKE_INSTALL_LIBDIR} OPTIONAL)
install(FILES claim.h client.h encoding.h error.h event_loop.h lease.h lease_clock.h messages.h watch.h
        DESTINATION ${CMAKE_INSTALL_INCLUDEDIR}/etcdpp/client)
install(FILES ${CMAKE_CURRENT_BINARY_DIR}/etcdppConfig.cmake ${CMAKE_CURRENT_BINARY_DIR}/etcdppConfigVersion.cmake DESTINATION ${config_folder})
