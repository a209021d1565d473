include(GNUInstallDirs)
set(CMAKE_LINK_DEPENDS_USE_LINKER OFF)  # A linker writes one dependency file, and packaging needs it.
add_custom_target(programs)  # those of etcd_program()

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
    # ld warns of functions of glibc that may load libraries of the host. static_program.cc has
    # others in their place, and calls getaddrinfo() by another name, of which ld does not warn if
    # that is made after the call.
    target_link_options(${name} PRIVATE
      -static-pie -Wl,--wrap=getaddrinfo,--wrap=gethostbyname,--wrap=dlopen,--wrap=_Unwind_Backtrace)
    target_link_libraries(${name} PRIVATE -Wl,--defsym=glibc_getaddrinfo=__real_getaddrinfo)
  endif()
  set_target_properties(${name} PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/bin)
  add_dependencies(programs ${name})
  install(TARGETS ${name} RUNTIME)
endfunction()
