execute_process(COMMAND git rev-parse --short=9 HEAD WORKING_DIRECTORY ${CMAKE_SOURCE_DIR}
                OUTPUT_VARIABLE git_sha OUTPUT_STRIP_TRAILING_WHITESPACE ERROR_QUIET)
if(NOT git_sha)
  set(git_sha "Not provided")
endif()
set_source_files_properties(build_info.cc PROPERTIES COMPILE_DEFINITIONS
  "ETCD_GIT_SHA=\"${git_sha}\";ETCDPP_VERSION=\"${PROJECT_VERSION}\"")
# Git writes there whenever HEAD moves; the next build configures again then, and compiles that one file.
execute_process(COMMAND git rev-parse --path-format=absolute --git-path logs/HEAD WORKING_DIRECTORY ${CMAKE_SOURCE_DIR}
                OUTPUT_VARIABLE git_log OUTPUT_STRIP_TRAILING_WHITESPACE ERROR_QUIET)
if(EXISTS "${git_log}")
  set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${git_log})
endif()

etcd_module(config LIBRARIES yaml-cpp TEST_DEPS etcd_base_testing)
