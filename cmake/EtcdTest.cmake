enable_testing()
find_package(GTest REQUIRED)

# main() of the unit tests.
add_library(etcd_test_main STATIC ${CMAKE_SOURCE_DIR}/cmake/test_main.cc)
target_link_libraries(etcd_test_main PUBLIC GTest::gtest PRIVATE etcd_flags)

set(ETCD_TEST_TIMEOUT 1200 CACHE STRING "Seconds after which ctest stops a test program")

# etcd_test(name command...): a test with a timeout, which runs in the current source folder.
function(etcd_test name)
  add_test(NAME ${name} COMMAND ${ARGN} WORKING_DIRECTORY ${CMAKE_CURRENT_SOURCE_DIR})
  set_tests_properties(${name} PROPERTIES TIMEOUT ${ETCD_TEST_TIMEOUT})
endfunction()
