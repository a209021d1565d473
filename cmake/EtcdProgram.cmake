include(GNUInstallDirs)
set(CMAKE_LINK_DEPENDS_USE_LINKER OFF)  # A linker writes one dependency file, and packaging needs it.
add_custom_target(programs)  # those of etcd_program()

# If GCC was built for a glibc before 2.34, its libraries refer to these functions weakly. A static
# link would leave them null, and the first std::thread would crash.
set(etcd_weakly_called __cxa_thread_atexit_impl __pthread_key_create pthread_cond_broadcast
    pthread_cond_destroy pthread_cond_signal pthread_cond_wait pthread_create pthread_detach
    pthread_getspecific pthread_join pthread_key_create pthread_key_delete pthread_mutex_init
    pthread_mutex_lock pthread_mutex_unlock pthread_once pthread_rwlock_rdlock pthread_rwlock_unlock
    pthread_rwlock_wrlock pthread_setspecific sched_yield)

# etcd_program(name source... LIBRARIES target...)
#   A program for users: bin/<name>. With ETCD_STATIC it is one position-independent file that needs
#   no library of its host (docs/decisions/0003-one-static-file.md), unless sanitizers need a
#   shared libc.
function(etcd_program name)
  cmake_parse_arguments(ARG "" "" "LIBRARIES" ${ARGN})
  add_executable(${name} ${ARG_UNPARSED_ARGUMENTS})
  target_compile_options(${name} PRIVATE ${etcd_release_options})
  target_link_libraries(${name} PRIVATE ${ARG_LIBRARIES})
  # Unused sections are left out: most of what the libraries bring.
  target_link_options(${name} PRIVATE -Wl,--gc-sections,-z,relro,-z,now)
  if(ETCD_STATIC AND NOT ETCD_SANITIZE AND NOT ETCD_FUZZ)
    if(CMAKE_SYSTEM_PROCESSOR STREQUAL x86_64)  # Older linkers for arm64 lack this option.
      # Packed relocations save half a megabyte of memory at the start.
      target_link_options(${name} PRIVATE -Wl,-z,pack-relative-relocs)
    endif()
    # A build id covers debug information, which has paths in it: each clone would have its own.
    target_link_options(${name} PRIVATE -Wl,--build-id=none)
    # Packaging reads there which libraries the program contains.
    target_link_options(${name} PRIVATE -Wl,--dependency-file=${CMAKE_BINARY_DIR}/bin/${name}.link.d)
    target_sources(${name} PRIVATE ${CMAKE_SOURCE_DIR}/cmake/static_program.cc)
    set_target_properties(${name} PROPERTIES UNITY_BUILD OFF)  # Other programs link that object, too.
    # ld warns of functions of glibc that may load libraries of the host. static_program.cc has
    # others in their place, and calls getaddrinfo() by another name, of which ld does not warn if
    # that is made after the call.
    target_link_options(${name} PRIVATE
      -static-pie -Wl,--wrap=getaddrinfo,--wrap=gethostbyname,--wrap=dlopen,--wrap=_Unwind_Backtrace)
    target_link_libraries(${name} PRIVATE -Wl,--defsym=glibc_getaddrinfo=__real_getaddrinfo)
    foreach(function ${etcd_weakly_called})
      target_link_options(${name} PRIVATE -Wl,--require-defined=${function})
    endforeach()
  endif()
  set_target_properties(${name} PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/bin)
  add_dependencies(programs ${name})
  install(TARGETS ${name} RUNTIME)
endfunction()
