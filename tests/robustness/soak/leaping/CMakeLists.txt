# The target `leaping`: the programs of `./dev soak year`, in leaping/ of the build directory. They
# consist of the objects of the real programs, and the linker redirects their calls to the wrappers
# here. That reaches the libraries only in a static program.
add_library(leaping_wrappers OBJECT EXCLUDE_FROM_ALL clocks.cc stream_ids.cc)
target_link_libraries(leaping_wrappers PRIVATE etcd_base etcd_rpc)
# clocks.cc sets a private field, so that the product needs no function for leaps.
target_compile_options(leaping_wrappers PRIVATE -fno-access-control)
set(wrapped clock_gettime time epoll_wait sem_clockwait pthread_cond_clockwait timerfd_settime
    syscall _ZN4etcd4base12RunningClock4tickEv nghttp2_session_client_new2 nghttp2_session_del)
list(TRANSFORM wrapped PREPEND "-Wl,--wrap=")

add_custom_target(leaping)

# leaping_program(name model source...): links the sources as the program `model` is linked.
function(leaping_program name model)
  get_target_property(libraries ${model} LINK_LIBRARIES)
  get_target_property(options ${model} LINK_OPTIONS)
  list(FILTER options EXCLUDE REGEX "--dependency-file")
  add_executable(leaping_${name} EXCLUDE_FROM_ALL ${ARGN})
  target_link_libraries(leaping_${name} PRIVATE leaping_wrappers ${libraries})
  target_link_options(leaping_${name} PRIVATE ${options} ${wrapped})
  set_target_properties(leaping_${name} PROPERTIES OUTPUT_NAME ${name}
                        RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/leaping)
  add_dependencies(leaping leaping_${name})
endfunction()

leaping_program(etcd etcd $<TARGET_OBJECTS:etcd>)
leaping_program(etcdutl etcdutl $<TARGET_OBJECTS:etcdutl>)
leaping_program(application etcdutl application.cc
                $<FILTER:$<TARGET_OBJECTS:etcdutl>,INCLUDE,static_program>)
