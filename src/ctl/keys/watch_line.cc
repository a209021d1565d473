#include "ctl/keys/watch_line.h"

#include <cstdlib>

#include "base/go_text.h"

namespace etcd::ctl {

namespace {

std::string variable(const char* name) {
  const char* const value = std::getenv(name);
  return value == nullptr ? "" : value;
}

}  // namespace

std::vector<cli::Flag> flags_of(WatchOptions& o) {
  return {
      {.name = "interactive",
       .value = &o.is_interactive,
       .help = "read watch commands from stdin",
       .letter = 'i'},
      {.name = "prefix", .value = &o.prefix, .help = "watch all keys with this prefix"},
      {.name = "rev", .value = &o.rev, .help = "start with the changes of this revision"},
      {.name = "prev-kv", .value = &o.prev_kv, .help = "also print the previous values"},
      {.name = "progress-notify",
       .value = &o.progress_notify,
       .help = "regularly print up to which revision all changes have been received"},
  };
}

Answer<WatchVariables> watch_variables() {
  WatchVariables variables{variable("ETCDCTL_WATCH_KEY"), variable("ETCDCTL_WATCH_RANGE_END")};
  if (variables.key.empty() && !variables.range_end.empty()) {
    return cli::bad_arguments("ETCDCTL_WATCH_KEY is empty but got ETCDCTL_WATCH_RANGE_END=" +
                              base::go_quote(variables.range_end));
  }
  return variables;
}

Answer<WatchOrder> watch_order(const WatchOptions& options, const WatchVariables& variables,
                               const cli::Arguments& arguments) {
  const std::string bad = "bad number of arguments";
  const std::size_t count = arguments.before_dashes.value_or(arguments.count());
  std::vector<std::string> range(arguments.words.begin(),
                                 arguments.words.begin() + static_cast<std::ptrdiff_t>(count));
  WatchOrder order;
  order.program.assign(arguments.words.begin() + static_cast<std::ptrdiff_t>(count),
                       arguments.words.end());
  if (arguments.before_dashes && order.program.empty()) {
    return cli::bad_arguments(bad + " (found separator --, but no commands)");
  }
  if (!variables.key.empty()) {
    if (!range.empty()) return cli::bad_arguments(bad + " (found conflicting environment key)");
    range = {variables.key};
    if (!variables.range_end.empty()) range.push_back(variables.range_end);
  }
  if (range.empty()) return cli::bad_arguments(bad);
  if (range.size() > 2)
    return cli::bad_arguments(bad + " (give one key or range, and put -- before a command)");
  if (range.size() == 2 && options.prefix)
    return cli::bad_arguments("`range_end` and `--prefix` are mutually exclusive");
  order.request.key = range[0];
  if (range.size() == 2) order.request.range_end = range[1];
  if (options.prefix) order.request.range_end = client::end_of_prefix(range[0]);
  if (order.request.key.empty() && options.prefix) order.request.key = std::string(1, '\0');
  order.request.start_revision = options.rev;
  order.request.prev_kv = options.prev_kv;
  order.request.progress_notify = options.progress_notify;
  return order;
}

}  // namespace etcd::ctl
