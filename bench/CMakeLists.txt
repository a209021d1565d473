# bench_program(name source... LIBRARIES target...): bin/<name>
function(bench_program name)
  cmake_parse_arguments(ARG "" "" "LIBRARIES" ${ARGN})
  add_executable(${name} EXCLUDE_FROM_ALL ${ARG_UNPARSED_ARGUMENTS})
  target_link_libraries(${name} PRIVATE ${ARG_LIBRARIES})
  set_target_properties(${name} PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/bin)
  add_dependencies(benchmarks ${name})
endfunction()

# What the load generators share.
file(GLOB parts CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/load/*.cc)
list(FILTER parts EXCLUDE REGEX "main\\.cc$")
add_library(etcd_load_parts STATIC ${parts})
target_link_libraries(etcd_load_parts PUBLIC etcd_base nghttp2)

bench_program(etcd_load load/main.cc LIBRARIES etcd_load_parts)
bench_program(etcd_watch_load load/watch_main.cc LIBRARIES etcd_load_parts)
bench_program(etcd_nodes_load load/nodes_main.cc LIBRARIES etcd_load_parts)
bench_program(etcd_handshake_load load/handshake_main.cc LIBRARIES etcd_base ssl)
bench_program(etcd_floor floor/main.cc floor/link.cc LIBRARIES etcd_rpc)
bench_program(etcd_client_load client/main.cc LIBRARIES etcd_client)
bench_program(etcd_raft_bench raft/main.cc LIBRARIES etcd_raft)
