etcd_module(server
            TEST_DEPS etcd_base_testing etcd_api_testing etcd_rpc_testing etcd_tls_testing)

etcd_program(etcd main.cc LIBRARIES etcd_server)
if(NOT ETCD_SANITIZE)
  target_link_libraries(etcd PRIVATE jemalloc)
endif()
# A jemalloc that was built without its profiler complains at each start if it is asked for it.
if(NOT ETCD_STATIC OR CMAKE_CROSSCOMPILING)
  include(CheckCXXSourceRuns)
  set(CMAKE_REQUIRED_LIBRARIES jemalloc)
  check_cxx_source_runs([[
    #include <jemalloc/jemalloc.h>
    int main() {
      bool is_there = false;
      size_t size = sizeof is_there;
      mallctl("config.prof", &is_there, &size, nullptr, 0);
      return is_there ? 0 : 1;
    }]] ETCD_JEMALLOC_HAS_PROFILER)
  if(NOT ETCD_JEMALLOC_HAS_PROFILER)
    target_compile_definitions(etcd PRIVATE ETCD_NO_HEAP_PROFILER)
  endif()
endif()
install(FILES ${CMAKE_SOURCE_DIR}/packaging/etcd.service DESTINATION lib/systemd/system)
