// etcd: reads its configuration, then serves until it is told to stop.
#include <unistd.h>

#include <cstdio>
#include <cstdlib>
#include <string>
#include <utility>
#include <vector>

#include "base/check.h"
#include "base/failpoint.h"
#include "base/process_start.h"
#include "config/default_host.h"
#include "server/failpoint_endpoint.h"
#include "server/logging.h"
#include "server/proxy/proxy_commands.h"
#include "server/queued_log.h"
#include "server/restart.h"
#include "server/server.h"
#include "server/stop_signal.h"

// Read by jemalloc when the process starts: one arena, since two threads do nearly all the allocating and each has its own cache; freed pages go back to
// the system within seconds. NOLINTNEXTLINE: the name is jemalloc's.
extern "C" const char* malloc_conf;
// The heap profiler can be activated later only if it is prepared here (pprof/heap_profiler.h).
const char* malloc_conf =
#ifndef ETCD_NO_HEAP_PROFILER
    "prof:true,prof_active:false,"
#endif
    "narenas:1,dirty_decay_ms:2000,muzzy_decay_ms:0";

namespace {

using namespace etcd;

std::vector<std::string> strings_of(char** texts) {
  std::vector<std::string> strings;
  for (; *texts != nullptr; ++texts) strings.emplace_back(*texts);
  return strings;
}

// The destructors of the queues would wait for an output that hangs.
[[noreturn]] void end(const config::Exit& exit, const server::LogQueues& log_queues) {
  log_queues.flush();
  std::fputs(exit.standard_output.c_str(), stdout);
  std::fflush(stdout);  // Both may be one pipe.
  std::fputs(exit.standard_error.c_str(), stderr);
  std::fflush(nullptr);
  std::_Exit(exit.code);
}

}  // namespace

int main(int, char** argv) {
  base::prepare_process();
  server::end_on_stop_signals();
  auto inherited = server::inherit_from_restart();
#ifdef ETCD_FAILPOINTS
  const auto failpoints = server::failpoints_from_environment(base::failpoints());
#endif
  const config::Invocation invocation{strings_of(argv), strings_of(environ), config::default_host(),
                                      std::move(inherited)};
  const auto files = base::posix_file_system();
  server::LogQueues log_queues(base::system_clock());
  const server::LogWorld log_world{base::fd_log_sink(STDOUT_FILENO),
                                   base::fd_log_sink(STDERR_FILENO), *files, base::system_clock(),
                                   &log_queues};
  if (server::is_proxy_command(invocation.args)) {
    const auto output = log_queues.queue_for(log_world.standard_error, base::LogFormat::kJson);
    log_queues.flush_on_signals();
    end({.code = server::run_proxy_command(invocation.args, output)}, log_queues);
  }
  auto outcome = server::load_config(invocation, log_world);
  if (const auto* exit = std::get_if<config::Exit>(&outcome)) end(*exit, log_queues);
  log_queues.flush_on_signals();

  const auto& [config, logger] = std::get<config::Loaded>(outcome);
  server::run(config, *logger, base::posix_file_system(), [&] { log_queues.flush(); });
}
