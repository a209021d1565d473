# The simulator: a library, its unit tests, and the program that runs seeds. It parses nothing foreign.
if(ETCD_FUZZ)
  return()
endif()
file(GLOB sources CONFIGURE_DEPENDS *.cc)
set(tests ${sources})
list(FILTER sources EXCLUDE REGEX "(_test|/main)\\.cc$")
list(FILTER tests INCLUDE REGEX "_test\\.cc$")

# The start of a member, without the ports and threads of the rest of that module.
file(GLOB start CONFIGURE_DEPENDS ${CMAKE_SOURCE_DIR}/src/member/start/*.cc)
list(FILTER start EXCLUDE REGEX "_test\\.cc$")

add_library(etcd_world STATIC ${sources} ${start})
target_link_libraries(etcd_world PUBLIC
  etcd_node etcd_policy etcd_archive etcd_restore etcd_watch etcd_base_testing)
etcd_precompile(etcd_world code)

set(ETCD_SIM_SEEDS 60 CACHE STRING "How many worlds the test sim_seeds runs")

add_executable(etcd_sim main.cc)
target_link_libraries(etcd_sim PRIVATE etcd_world)
set_target_properties(etcd_sim PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/bin)

etcd_test_program(sim ${tests} LIBRARIES etcd_world)
# A sample of seeds; `./dev sim` runs others, and more.
etcd_test(sim_seeds etcd_sim --seeds 1..${ETCD_SIM_SEEDS} --quiet)
