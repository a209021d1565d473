// Parses the arguments of `watch` and the lines of `watch -i`: a range to watch, and optionally a
// program to run for each event.
#pragma once

#include <string>
#include <vector>

#include "cli/command.h"
#include "client/messages.h"
#include "ctl/session.h"

namespace etcd::ctl {

struct WatchOptions {
  bool is_interactive = false, prefix = false, prev_kv = false, progress_notify = false;
  std::int64_t rev = 0;
};
std::vector<cli::Flag> flags_of(WatchOptions& options);

// ETCDCTL_WATCH_KEY and ETCDCTL_WATCH_RANGE_END, which can replace the arguments.
struct WatchVariables {
  std::string key, range_end;
};
Answer<WatchVariables> watch_variables();

struct WatchOrder {
  client::WatchCreateRequest request;
  std::vector<std::string> program;  // empty: none
};
Answer<WatchOrder> watch_order(const WatchOptions& options, const WatchVariables& variables,
                               const cli::Arguments& arguments);

}  // namespace etcd::ctl
