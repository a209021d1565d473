# The thread-safe client against a real server, which the variable ETCD_BINARY names.
file(GLOB sources CONFIGURE_DEPENDS *_test.cc)
etcd_test_program(shared_client ${sources} fixture.cc relay.cc LIBRARIES etcd_client)
set(programs ${CMAKE_BINARY_DIR}/bin)
if(CMAKE_CROSSCOMPILING_EMULATOR)
  # The programs that a test starts need the emulator, too.
  list(JOIN CMAKE_CROSSCOMPILING_EMULATOR " " emulator)
  foreach(program etcd etcdutl)
    file(GENERATE OUTPUT emulated/${program}
         CONTENT "#!/bin/sh\nexec ${emulator} ${programs}/${program} \"$@\"\n"
         FILE_PERMISSIONS OWNER_READ OWNER_WRITE OWNER_EXECUTE)
  endforeach()
  set(programs ${CMAKE_CURRENT_BINARY_DIR}/emulated)
endif()
set_tests_properties(shared_client PROPERTIES ENVIRONMENT ETCD_BINARY=${programs}/etcd)

# The C++ side of `./dev client locks`.
add_executable(etcd_lock_worker EXCLUDE_FROM_ALL lock_worker.cc)
target_link_libraries(etcd_lock_worker PRIVATE etcd_client)
