etcd_module(console DEPS base rpc TEST_DEPS etcd_rpc_testing)

# Each line of libraries.txt has a file of a Debian package, and its name below /console/.
file(STRINGS libraries.txt libraries REGEX "^/")
file(GLOB_RECURSE own CONFIGURE_DEPENDS RELATIVE ${CMAKE_CURRENT_SOURCE_DIR}/web web/*)
set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS libraries.txt)
list(TRANSFORM own REPLACE "(.+)" "${CMAKE_CURRENT_SOURCE_DIR}/web/\\1 \\1")
set(files ${own} ${libraries})
list(TRANSFORM files REPLACE " [^ ]+$" "" OUTPUT_VARIABLE paths)

add_custom_command(OUTPUT embedded_files.cc
                   COMMAND ${CMAKE_COMMAND} "-DFILES=${files}" -DOUTPUT=embedded_files.cc
                           -P ${CMAKE_CURRENT_SOURCE_DIR}/embed.cmake
                   DEPENDS embed.cmake ${paths} VERBATIM)
target_sources(etcd_console PRIVATE embedded_files.cc)
