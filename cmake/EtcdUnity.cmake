# Most of a compiler's time goes into headers and templates, which the files of a module share. So
# CMake compiles several files at once. Names without linkage have to differ within a module for
# that: tools/check_names.
option(CMAKE_UNITY_BUILD "Compile several source files of a module at once" ON)
set(CMAKE_UNITY_BUILD_RELOCATABLE ON)  # so that clones share what ccache has stored
# Large groups make a build from nothing faster, and a build after a change slower.
set(CMAKE_UNITY_BUILD_BATCH_SIZE 32 CACHE STRING "How many source files at most")

if(CMAKE_UNITY_BUILD)
  # A local variable may have a name that another file of the module uses.
  target_compile_options(etcd_flags INTERFACE -Wno-shadow)
  if(CMAKE_CXX_COMPILER_ID STREQUAL GNU)
    # GCC takes an included source file for a header, whose classes other files would see as well.
    target_compile_options(etcd_flags INTERFACE -Wshadow=local -Wno-subobject-linkage)
  endif()
endif()
