// Pages: serves /debug/pprof/ for --enable-pprof, with `profile`, `heap` and `cmdline`.
//
// Owner: the server or proxy. It has a thread of its own, so that no request waits while a profile
// is put together. As in etcd, the pages need no login.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "base/clock.h"
#include "base/log.h"
#include "member/threads.h"
#include "rpc/http.h"

namespace etcd::server::pprof {

class Pages {
 public:
  // Begins to sample the heap, so create it early. `command_line` must not contain secrets. `clock`
  // must outlive it.
  Pages(const std::vector<std::string>& command_line, base::Clock& clock, base::Logger& logger);
  ~Pages();
  Pages(const Pages&) = delete;
  Pages& operator=(const Pages&) = delete;

  void start() { thread_.start(); }
  // Answers a CPU profile in flight with its samples so far, and ends the thread.
  void stop();
  // An rpc::HttpHandler for the paths that begin with /debug/pprof. Any thread.
  void serve(const rpc::HttpRequest& request, rpc::HttpResponder responder);

 private:
  struct CpuRequest;

  void begin_cpu_profile(std::unique_ptr<CpuRequest> request);
  void continue_cpu_profile();
  void finish_cpu_profile();

  const std::string command_line_;
  base::Clock& clock_;
  member::LoopThread thread_;
  // These two belong to the thread.
  std::unique_ptr<CpuRequest> cpu_;
  rpc::Timer timer_{[this] { continue_cpu_profile(); }};
};

}  // namespace etcd::server::pprof
