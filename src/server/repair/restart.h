// The process restarts itself with execve, since repairs happen at a start. To the files this is
// like `kill -9`. The pid stays, so an init system or a container runtime notices nothing.
#pragma once

#include <functional>
#include <string>
#include <vector>

namespace etcd::server {

// Call it once, before the other functions. Returns true if an unreadable page of the db has caused
// this start. `flush_log` must be safe in a signal handler.
bool prepare_restart(const std::vector<std::string>& command_line, std::function<void()> flush_log);

// Any thread may call it. If the program cannot be executed, the process exits with status 1.
[[noreturn]] void restart_process();

// The process has been asked to stop, so from here on it exits instead of restarting.
void stop_restarting();

// While this object lives, a SIGBUS in a mapped file restarts the process instead of killing it.
class RestartOnUnreadablePage {
 public:
  RestartOnUnreadablePage();
  ~RestartOnUnreadablePage();
  RestartOnUnreadablePage(const RestartOnUnreadablePage&) = delete;
  RestartOnUnreadablePage& operator=(const RestartOnUnreadablePage&) = delete;
};

}  // namespace etcd::server
