cmake_minimum_required(VERSION 3.25)
project(elsewhere LANGUAGES CXX)

find_package(etcdpp REQUIRED)
add_executable(elsewhere main.cc)
target_link_libraries(elsewhere PRIVATE etcdpp::client)

# library_test.py writes every_header.h, and the folder `own` with headers named like ours.
# The plugin contains the whole archive, so each of its objects must be position-independent.
add_library(plugin SHARED plugin.cc)
target_link_libraries(plugin PRIVATE "$<LINK_LIBRARY:WHOLE_ARCHIVE,etcdpp::client>")
target_link_options(plugin PRIVATE -Wl,-z,defs,-z,text)
target_include_directories(plugin PRIVATE own own/client)
target_compile_options(plugin PRIVATE -include ${CMAKE_SOURCE_DIR}/every_header.h -Wall -Wextra -Wpedantic -Wshadow -Wconversion -Werror)
set_target_properties(plugin PROPERTIES NO_SYSTEM_FROM_IMPORTED ON)

add_executable(host host.cc)
target_link_libraries(host PRIVATE plugin)
