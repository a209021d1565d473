etcd_module(client TEST_DEPS etcd_rpc_testing protobuf)
# The programs of this project use only the single-threaded client, and do not link the second group.
get_target_property(sources etcd_client SOURCES)
set_source_files_properties(${sources} PROPERTIES UNITY_GROUP plain)
list(FILTER sources INCLUDE REGEX "/(threaded/[a-z_]+|stream|txn)\\.cc$")
set_source_files_properties(${sources} PROPERTIES UNITY_GROUP threaded)
set_target_properties(etcd_client PROPERTIES UNITY_BUILD_MODE GROUP)

# fields_test.cc compares the client's messages with this description of the protocol.
if(BUILD_TESTING)
  file(GLOB protos CONFIGURE_DEPENDS ${CMAKE_SOURCE_DIR}/src/proto/*.proto)
  add_custom_command(OUTPUT protocol.desc DEPENDS ${protos}
                     COMMAND protobuf::protoc --proto_path=${CMAKE_SOURCE_DIR}/src --include_imports --descriptor_set_out=protocol.desc ${protos})
  target_sources(client_test PRIVATE protocol.desc)
  file(RELATIVE_PATH descriptors ${CMAKE_CURRENT_SOURCE_DIR} ${CMAKE_CURRENT_BINARY_DIR}/protocol.desc)
  target_compile_definitions(client_test PRIVATE ETCD_PROTO_DESCRIPTORS="${descriptors}")
endif()

# What programs elsewhere link (packaging/etcdppConfig.cmake.in): this room and those below it in one archive, of which a linker takes what it needs.
include(CMakePackageConfigHelpers)
add_library(etcdpp STATIC $<TARGET_OBJECTS:etcd_client> $<TARGET_OBJECTS:etcd_rpc> $<TARGET_OBJECTS:etcd_tls>
            $<TARGET_OBJECTS:etcd_base>)
set_target_properties(etcdpp PROPERTIES LINKER_LANGUAGE CXX)
# Shared libraries can contain the archive. The programs link the same objects, which are compiled
# once: with these options, calls are still direct and functions are still inlined.
foreach(module base tls rpc client)
  set_target_properties(etcd_${module} PROPERTIES POSITION_INDEPENDENT_CODE ON VISIBILITY_INLINES_HIDDEN ON
                        DISABLE_PRECOMPILE_HEADERS ON)  # The precompiled headers do not fit these options.
  target_compile_options(etcd_${module} PRIVATE -fno-semantic-interposition)
endforeach()

# The paths in these files are relative, so that an installation can be moved.
file(RELATIVE_PATH library_to_headers ${CMAKE_INSTALL_FULL_LIBDIR} ${CMAKE_INSTALL_FULL_INCLUDEDIR})
configure_file(${CMAKE_SOURCE_DIR}/packaging/etcdpp.pc.in etcdpp.pc @ONLY)
configure_file(${CMAKE_SOURCE_DIR}/packaging/etcdppConfig.cmake.in etcdppConfig.cmake @ONLY)
write_basic_package_version_file(${CMAKE_CURRENT_BINARY_DIR}/etcdppConfigVersion.cmake COMPATIBILITY SameMajorVersion)

# These headers include each other without a folder ("error.h"). A compiler looks for such a name
# beside the including file first, so it never finds a user's header instead.
set(public_headers call.h call_state.h claim.h client.h election.h encoding.h error.h event_loop.h keys.h lease.h lease_clock.h
    messages.h mutex.h prefix_cache.h session.h shared_client.h stream.h txn.h watch.h)
install(TARGETS etcdpp ARCHIVE DESTINATION ${CMAKE_INSTALL_LIBDIR} COMPONENT dev OPTIONAL)
install(FILES ${public_headers} DESTINATION ${CMAKE_INSTALL_INCLUDEDIR}/etcdpp/client COMPONENT dev)
install(FILES ${CMAKE_CURRENT_BINARY_DIR}/etcdppConfig.cmake ${CMAKE_CURRENT_BINARY_DIR}/etcdppConfigVersion.cmake
        DESTINATION ${CMAKE_INSTALL_LIBDIR}/cmake/etcdpp COMPONENT dev)
install(FILES ${CMAKE_CURRENT_BINARY_DIR}/etcdpp.pc DESTINATION ${CMAKE_INSTALL_LIBDIR}/pkgconfig COMPONENT dev)
