# etcd_precompile(TARGET code|tests): the target reads the libraries' headers from a precompiled file.
#   Such a file fits only the options that it was compiled with, so each kind of target has its own.
#   Builds that do not join files get none: they show whether each file includes what it uses.
#   Neither does the code of a release, whose bytes must not depend on a cache.
set(etcd_precompiled_kinds "")
if(CMAKE_UNITY_BUILD AND CMAKE_CXX_COMPILER_ID STREQUAL GNU)
  if(BUILD_TESTING)
    list(APPEND etcd_precompiled_kinds tests)
  endif()
  if(NOT CMAKE_BUILD_TYPE STREQUAL Release)
    list(APPEND etcd_precompiled_kinds code)
  endif()
endif()

file(CONFIGURE OUTPUT empty.cc CONTENT "")
foreach(kind ${etcd_precompiled_kinds})
  add_library(etcd_precompiled_${kind} OBJECT EXCLUDE_FROM_ALL ${CMAKE_BINARY_DIR}/empty.cc)
  target_link_libraries(etcd_precompiled_${kind} PRIVATE etcd_flags)
  target_precompile_headers(etcd_precompiled_${kind} PRIVATE
    <algorithm> <array> <atomic> <charconv> <chrono> <condition_variable> <deque> <format> <functional>
    <limits> <list> <map> <memory> <mutex> <optional> <set> <span> <string> <string_view> <thread>
    <unordered_map> <utility> <variant> <vector> <tl/expected.hpp>)
  # ccache compares the time of the header that CMake writes. With a new time, a clone would compile
  # the precompiled file again, and then all that reads it.
  set(header ${CMAKE_BINARY_DIR}/CMakeFiles/etcd_precompiled_${kind}.dir/cmake_pch.hxx)
  add_custom_target(etcd_date_${kind} COMMAND touch --date=@1 ${header} COMMENT "")
  add_dependencies(etcd_precompiled_${kind} etcd_date_${kind})
  if(kind STREQUAL tests)
    target_precompile_headers(etcd_precompiled_tests PRIVATE <filesystem> <fstream> <gtest/gtest.h>)
    target_link_libraries(etcd_precompiled_tests PRIVATE GTest::gtest)
    target_compile_options(etcd_precompiled_tests PRIVATE -O0)
  endif()
endforeach()

function(etcd_precompile target kind)
  if(kind IN_LIST etcd_precompiled_kinds)
    target_precompile_headers(${target} REUSE_FROM etcd_precompiled_${kind})
    target_compile_options(${target} PRIVATE -fpch-preprocess)  # ccache needs it to see the file.
  endif()
endfunction()
