enable_testing()
find_package(GTest REQUIRED)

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
