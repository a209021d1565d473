cmake_minimum_required(VERSION 4.4)
project(etcdpp VERSION 1.4.0 LANGUAGES CXX)

set(CMAKE_CXX_STANDARD 23)
set(CMAKE_CXX_STANDARD_REQUIRED ON)
set(CMAKE_CXX_EXTENSIONS OFF)
set(CMAKE_CXX_SCAN_FOR_MODULES OFF)
set(CMAKE_EXPORT_COMPILE_COMMANDS ON)
set(CMAKE_RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/test-bin)

# The defaults suit a build with the system's libraries. CMakePresets.json turns all three on.
option(ETCD_STATIC "Link the programs statically, libc included" OFF)
option(ETCD_WERROR "Treat warnings as errors" OFF)
option(BUILD_TESTING "Build the tests, the simulator and the benchmarks" OFF)
option(ETCD_LIBRARY_ONLY "Build only the C++ client library, which GCC 12 can compile" OFF)
set(ETCD_CONSOLE_SCRIPTS /usr/share/javascript /usr/share/nodejs CACHE STRING
    "Directories with the console's JavaScript libraries, such as a node_modules")
if(NOT CMAKE_BUILD_TYPE)
  set(CMAKE_BUILD_TYPE Release CACHE STRING "" FORCE)
endif()

if(ETCD_LIBRARY_ONLY)
  set(BUILD_TESTING OFF)
  set(oldest_GNU 12)  # Debian 12's
elseif(CMAKE_SYSTEM_PROCESSOR STREQUAL aarch64)
  set(oldest_GNU 15)  # the cross compiler of tools/toolchain
else()
  set(oldest_GNU 16)
endif()
set(oldest_Clang 22)
if(NOT CMAKE_CXX_COMPILER_ID MATCHES "^(GNU|Clang)$"
   OR CMAKE_CXX_COMPILER_VERSION VERSION_LESS oldest_${CMAKE_CXX_COMPILER_ID})
  message(FATAL_ERROR "This build needs GCC ${oldest_GNU} or clang ${oldest_Clang}, but "
    "${CMAKE_CXX_COMPILER} is version ${CMAKE_CXX_COMPILER_VERSION}. See docs/start/build.md. "
    "CMake remembers its compiler, so remove ${CMAKE_BINARY_DIR} before you try another.")
endif()

list(APPEND CMAKE_MODULE_PATH ${CMAKE_SOURCE_DIR}/cmake)
find_program(CCACHE ccache)
if(CCACHE AND NOT ETCD_PGO)  # with paths as seen from here, so that clones and work trees share what they have compiled
  set(CMAKE_CXX_COMPILER_LAUNCHER ${CMAKE_COMMAND} -E env CCACHE_BASEDIR=${CMAKE_SOURCE_DIR} CCACHE_NOHASHDIR=1
      CCACHE_SLOPPINESS=pch_defines,time_macros ${CCACHE})  # Precompiled headers need this sloppiness.
endif()

include(EtcdFlags)
include(EtcdLibraries)
include(EtcdUnity)
include(EtcdTest)
include(EtcdPrecompile)
include(EtcdModule)
include(EtcdProgram)

# Each line names a module, and the modules that it includes and links.
set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS tools/layers.txt)
file(STRINGS tools/layers.txt layers REGEX "^[a-z]")
if(ETCD_LIBRARY_ONLY)
  list(FILTER layers INCLUDE REGEX "^(base|tls|rpc|client)([^a-z0-9]|$)")
endif()
foreach(line ${layers})
  string(REGEX MATCHALL "[a-z0-9]+" etcd_lower_modules ${line})
  list(POP_FRONT etcd_lower_modules module)
  add_subdirectory(src/${module})
endforeach()

if(NOT BUILD_TESTING)
  return()
endif()
add_subdirectory(sim)
add_subdirectory(bench)
add_subdirectory(tests/e2e/client)
add_subdirectory(tests/robustness/soak/leaping)

etcd_test(layers ${CMAKE_SOURCE_DIR}/tools/check_layers ${CMAKE_SOURCE_DIR})
etcd_test(circles ${CMAKE_SOURCE_DIR}/tools/check_circles ${CMAKE_SOURCE_DIR})
etcd_test(removals ${CMAKE_SOURCE_DIR}/tools/check_removals ${CMAKE_SOURCE_DIR})
etcd_test(failpoints ${CMAKE_SOURCE_DIR}/tools/check_failpoints ${CMAKE_SOURCE_DIR})
etcd_test(known_faults ${CMAKE_SOURCE_DIR}/tools/check_known_faults ${CMAKE_SOURCE_DIR})
etcd_test(chart ${CMAKE_SOURCE_DIR}/tools/check_chart)
etcd_test(docs ${CMAKE_SOURCE_DIR}/tools/check_docs)
etcd_test(mutants ${CMAKE_SOURCE_DIR}/tests/mutants/run --check)
