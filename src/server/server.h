// run: one etcd server from its configuration to its end.
#pragma once

#include <functional>
#include <memory>

#include "base/file.h"
#include "base/log.h"
#include "config/config.h"

namespace etcd::server {

// Builds everything, serves until SIGTERM or SIGINT, stops in order and ends the process: by that
// signal, or with 0 if the cluster has removed this member. Call on the main thread, while all
// other threads block the signals that it waits for. `files` is where the member's data is.
// `flush_log` runs after the last log line.
[[noreturn]] void run(
    config::Config config, base::Logger& logger,
    std::unique_ptr<base::FileSystem> files = base::posix_file_system(),
    const std::function<void()>& flush_log = [] {});

}  // namespace etcd::server
