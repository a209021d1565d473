#include "server/server.h"

#include <pthread.h>
#include <unistd.h>

#include <csignal>
#include <cstdlib>
#include <functional>
#include <optional>
#include <system_error>

#include "base/optional_calls.h"
#include "config/etcdpp_variables.h"
#include "config/secrets.h"
#include "member/member.h"
#include "server/init_notice.h"
#include "server/memory_watch.h"
#include "server/pprof/pages.h"
#include "server/restart.h"
#include "server/startup_pages.h"
#include "server/stop_signal.h"

namespace etcd::server {

namespace {

// A removal ends the process in the same way as in etcd. The other two do not wait for an orderly
// stop, since a stage may be unable to stop.
void act_on(member::End end, pthread_t main_thread, const std::function<void()>& flush_log) {
  if (end == member::End::kNeedsRestart) restart_process();
  if (end == member::End::kFailed) {
    flush_log();
    std::_Exit(1);
  }
  // The signal goes to the thread, not to the process. There it could merge with an operator's
  // SIGTERM, and the member would idle although it was told to stop.
  ::pthread_kill(main_thread, SIGTERM);
}

node::Fault unreadable_page() {
  return {node::Fault::Kind::kDamagedDb, node::Finder::kSigbus,
          "a file that is mapped into memory could not be read, most likely the database: its "
          "disk has failed, or another program has truncated it",
          true};
}

// Returns the signal that ends a removed member. After `etcdutl rejoin --yes`, the process
// restarts.
int idle(const member::Member& member, StopSignal& stop_signal) {
  for (;;) {
    if (const auto signal = stop_signal.wait_for(std::chrono::seconds(1))) return *signal;
    if (!member.has_consent_to_rejoin()) continue;
    resume_restarting();
    restart_process();
  }
}

}  // namespace

void run(config::Config config, base::Logger& logger, std::unique_ptr<base::FileSystem> files,
         const std::function<void()>& flush_log) {
  if (const Status read = read_etcdpp_variables(config); !read)
    logger.fatal("discovery failed", {base::LogField(read.error())});
  for (const base::RefusedCall& call : base::refused_optional_calls()) {
    logger.warn("the sandbox refuses an optional system call; allow it in SystemCallFilter=",
                {{"call", call.name}, {"effect", call.effect}});
  }
  std::optional<RestartOnUnreadablePage> restart_on_unreadable_page;
  MemoryWatch memory(config.extensions.memory_budget, logger);
  member::Process process{.files = *files, .logger = logger, .memory = memory.budget()};
  const pthread_t main_thread = ::pthread_self();
  process.on_end = [&](member::End end) { act_on(end, main_thread, flush_log); };
  process.on_ready = [&] {
    notify_init_daemon(logger);
    release_startup_pages();
  };
  process.watch_mapped_files = [&](bool is_on) {
    restart_on_unreadable_page.reset();
    if (is_on) restart_on_unreadable_page.emplace();
  };
  if (prepare_restart(config, flush_log)) process.fault = unreadable_page();
  std::optional<pprof::Pages> pprof;
  if (config.monitoring.enable_pprof) {
    pprof.emplace(config::without_secrets(config.command_line), base::system_clock(), logger);
    process.pprof = std::bind_front(&pprof::Pages::serve, &*pprof);
  }

  member::Member member(config, std::move(process));
  if (const Status usable = member.check_data_directory(); !usable)
    logger.fatal("cannot use the data directory", {base::LogField(usable.error())});
  std::optional<StopSignal> stop_signal;
  try {
    if (const Status opened = member.open(); !opened)
      logger.fatal("discovery failed", {base::LogField(opened.error())});
    stop_signal.emplace();
    if (pprof) pprof->start();
    memory.start();
    member.start();
  } catch (const std::system_error& error) {
    logger.fatal(
        "failed to start a thread",
        {{"error", error.what()},
         {"remedy", "raise TasksMax, ulimit -u or the pod's pid limit, or set GOMAXPROCS=2"}});
  }
  int signal = stop_signal->wait();
  stop_restarting();
  logger.info("received signal; shutting down",
              {{"signal", signal == SIGTERM ? "terminated" : "interrupt"}});
  if (pprof) pprof->stop();
  const member::End end = member.stop();
  // An init system would restart a process that exits.
  const bool idles = member.idle_if_removed();
  if (idles) signal = idle(member, *stop_signal);
  flush_log();
  // Not by way of destructors: they would wait for look-ups of names, and a dead name service takes a minute.
  if (idles || end != member::End::kRemoved) end_as_stopped(signal);
  ::_exit(0);
}

}  // namespace etcd::server
