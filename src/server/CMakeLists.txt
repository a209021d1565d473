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

# What etcdutl links to read the server's settings.
set(settings config.cc config_file.cc config_text.cc config_value.cc default_host.cc
    etcdpp_variables.cc feature_gates.cc flag_table.cc flag_value.cc flags.cc header_trace.cc
    journal_log.cc load_config.cc log_compressor.cc logging.cc rotating_log.cc secrets.cc
    static_pod.cc validate.cc)
etcd_module(server JOIN_APART ${settings}
            DEPS base wal lease cluster apply node peer tls rpc dns cli client proxy api archive restore s3 trace console LIBRARIES yaml-cpp TEST_DEPS etcd_base_testing etcd_api_testing etcd_rpc_testing etcd_tls_testing)

etcd_program(etcd main.cc LIBRARIES etcd_server)
if(NOT ETCD_SANITIZE)
  target_link_libraries(etcd PRIVATE jemalloc_pic)
endif()
install(FILES ${CMAKE_SOURCE_DIR}/packaging/etcd.service DESTINATION lib/systemd/system)
