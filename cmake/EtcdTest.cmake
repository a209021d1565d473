if(NOT BUILD_TESTING)
  return()
endif()
enable_testing()

# Seconds after which a case and a test program count as hanging.
if(ETCD_SANITIZE STREQUAL "thread" OR CMAKE_CROSSCOMPILING)
  set(ETCD_CASE_TIMEOUT 1200)
  set(ETCD_TEST_TIMEOUT 3600)
else()
  set(ETCD_CASE_TIMEOUT 300)
  set(ETCD_TEST_TIMEOUT 1200)
endif()

# main() of the unit tests.
add_library(etcd_test_main STATIC ${CMAKE_SOURCE_DIR}/cmake/test_main.cc)
target_link_libraries(etcd_test_main PUBLIC GTest::gtest PRIVATE etcd_flags)
target_compile_definitions(etcd_test_main PRIVATE ETCD_CASE_TIMEOUT=${ETCD_CASE_TIMEOUT})

# etcd_test(name command...): a test with a timeout, which runs in the current source folder.
function(etcd_test name)
  add_test(NAME ${name} COMMAND ${ARGN} WORKING_DIRECTORY ${CMAKE_CURRENT_SOURCE_DIR})
  set_tests_properties(${name} PROPERTIES TIMEOUT ${ETCD_TEST_TIMEOUT})
endfunction()

# etcd_test_program(name source... LIBRARIES target...): the gtest program `<name>_test`, and its test.
function(etcd_test_program name)
  cmake_parse_arguments(ARG "" "" "LIBRARIES" ${ARGN})
  add_executable(${name}_test ${ARG_UNPARSED_ARGUMENTS})
  target_link_libraries(${name}_test PRIVATE ${ARG_LIBRARIES} etcd_test_main)
  # Halves the time that tests take to compile; the code that they test is optimized.
  target_compile_options(${name}_test PRIVATE -O0)
  etcd_precompile(${name}_test tests)
  etcd_test(${name} ${name}_test --gtest_brief=1)
endfunction()

# etcd_test_helpers(module source...): the library `etcd_<module>_testing`, for the tests of any module.
function(etcd_test_helpers module)
  add_library(etcd_${module}_testing STATIC EXCLUDE_FROM_ALL ${ARGN})
  target_link_libraries(etcd_${module}_testing PUBLIC etcd_${module})
  etcd_precompile(etcd_${module}_testing code)
endfunction()
