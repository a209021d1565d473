etcd_module(console TEST_DEPS etcd_rpc_testing)

# Each item of these lists has a file, and its name below /console/.
file(GLOB_RECURSE own CONFIGURE_DEPENDS RELATIVE ${CMAKE_CURRENT_SOURCE_DIR}/web web/*)
list(TRANSFORM own REPLACE "(.+)" "${CMAKE_CURRENT_SOURCE_DIR}/web/\\1 \\1")
set(files ${own} ${etcd_console_scripts})
list(TRANSFORM files REPLACE " [^ ]+$" "" OUTPUT_VARIABLE paths)

add_custom_command(OUTPUT embedded_files.cc
                   COMMAND ${CMAKE_COMMAND} "-DFILES=${files}" -DOUTPUT=embedded_files.cc
                           -P ${CMAKE_CURRENT_SOURCE_DIR}/embed.cmake
                   DEPENDS embed.cmake ${paths} VERBATIM)
target_sources(etcd_console PRIVATE embedded_files.cc)
set_source_files_properties(embedded_files.cc PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON)
