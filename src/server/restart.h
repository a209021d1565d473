// The process restarts itself with execve, since repairs happen at a start. To the files this is
// like `kill -9`. The pid stays, so an init system or a container runtime notices nothing.
//
// The new process runs the same program with the same settings, even if their files have been
// replaced: it inherits a descriptor of the program, and the texts that the first start has read.
#pragma once

#include <csignal>
#include <functional>
#include <optional>

#include "config/config.h"

namespace etcd::server {

// Call it before any thread is started. After a self-restart, it restores the process's name and
// environment, and returns the earlier settings. The process exits if they cannot be read.
std::optional<config::SettingTexts> inherit_from_restart();

// Call it once, on the main thread, before the functions below. Returns true if an unreadable page
// of the db has caused this start. `flush_log` must be safe in a signal handler.
bool prepare_restart(const config::Config& config, std::function<void()> flush_log);

// Any thread may call it. If the program cannot be executed, the process exits with status 1.
[[noreturn]] void restart_process();

// The process has been asked to stop, so from here on it exits instead of restarting.
void stop_restarting();
// Undoes that, if a removal and not the operator has stopped the member.
void resume_restarting();

// Returns true if the SIGBUS is about a mapped file other than the program. A signal handler may
// call it.
bool is_unreadable_page(const siginfo_t& bus_error);

// While this object lives, a SIGBUS in a mapped file restarts the process instead of killing it.
class RestartOnUnreadablePage {
 public:
  RestartOnUnreadablePage();
  ~RestartOnUnreadablePage();
  RestartOnUnreadablePage(const RestartOnUnreadablePage&) = delete;
  RestartOnUnreadablePage& operator=(const RestartOnUnreadablePage&) = delete;
};

}  // namespace etcd::server
