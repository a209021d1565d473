#include <array>
#include <cstdio>
#include <memory>

#include "base/url.h"
#include "cli/terminal.h"
#include "ctl/commands.h"
#include "ctl/interrupts.h"
#include "ctl/maintenance/put_load.h"
#include "ctl/maintenance/server_memory.h"

namespace etcd::ctl {

namespace {

struct CheckOptions {
  std::string load = "s";
  std::string prefix;
  bool auto_compact = false, auto_defrag = false;
};

struct Load {
  std::string_view name, long_name;
  std::int64_t per_second;
  std::int64_t keys;  // for datascale
  std::size_t connections;
};
constexpr std::array<Load, 4> kLoads = {{{"s", "small", 150, 10'000, 50},
                                         {"m", "medium", 1000, 100'000, 200},
                                         {"l", "large", 8000, 1'000'000, 500},
                                         {"xl", "xLarge", 15'000, 3'000'000, 1000}}};

Answer<Load> load_named(const std::string& name) {
  for (const Load& load : kLoads) {
    if (load.name == name || load.long_name == name) return load;
  }
  return cli::failed(cli::kExitBadFeature, "unknown load option " + name);
}

std::string fixed(double value, int digits) {
  char text[64];
  std::snprintf(text, sizeof text, "%.*f", digits, value);
  return text;
}

cli::Outcome check_empty(Session& session, const std::string& prefix) {
  client::RangeRequest request;
  request.key = prefix;
  request.range_end = client::end_of_prefix(prefix);
  request.limit = 1;
  TRY_ASSIGN(const client::RangeResponse response, session.call(request));
  if (response.kvs.empty()) return {};
  return cli::failed(cli::kExitInvalidInput, "prefix " + base::go_quote(prefix) +
                                                 " has keys. Delete with 'etcdctl del --prefix " +
                                                 prefix + "' first");
}

// Deletes the keys. Depending on the options it also compacts and defragments.
cli::Outcome clean_up(Session& session, const CheckOptions& options) {
  client::DeleteRangeRequest request;
  request.key = options.prefix;
  request.range_end = client::end_of_prefix(options.prefix);
  const client::CallOptions limit{.timeout = std::chrono::seconds(30)};
  const auto deleted = session.call(request, limit);
  if (!deleted) {
    cli::print_line("FAIL: Cleanup failed during key deletion: ERROR(" + deleted.error().text +
                    ")");
    return {};
  }
  if (options.auto_compact) {
    const std::string revision = std::to_string(deleted->header.revision);
    cli::print_line("Compacting with revision " + revision);
    TRY(session.call(client::CompactionRequest{deleted->header.revision, true}, limit));
    cli::print_line("Compacted with revision " + revision);
  }
  for (const std::string& endpoint :
       options.auto_defrag ? session.endpoints() : std::vector<std::string>()) {
    cli::print_line("Defragmenting " + base::go_quote(endpoint));
    TRY_ASSIGN(const auto client, session.client_for({endpoint}));
    const auto done = client->call(client::DefragmentRequest{}, limit);
    if (!done) return fail(failure_of(done.error()));
    cli::print_line("Defragmented " + base::go_quote(endpoint));
  }
  return {};
}

bool print_errors(const PutLoadResult& result) {
  if (result.errors.empty()) return true;
  cli::print_line("FAIL: too many errors");
  for (const auto& [text, count] : result.errors) {
    cli::print_line("FAIL: ERROR(" + text + ") -> " + std::to_string(count));
  }
  return false;
}

// Prints for each limit whether the result passes. Returns true if all do.
bool judge(const PutLoadResult& result, std::int64_t wanted) {
  bool is_good = print_errors(result);
  const auto check = [&](bool passes, const std::string& good, const std::string& bad) {
    cli::print_line(passes ? "PASS: " + good : bad);
    is_good = is_good && passes;
  };
  const double per_second = static_cast<double>(result.puts) / result.seconds;
  const std::string rate = std::to_string(static_cast<std::int64_t>(per_second) + 1) + " writes/s";
  const std::string slowest = fixed(result.slowest, 6) + "s",
                    deviation = fixed(result.deviation, 6) + "s";
  check(per_second > 0.9 * static_cast<double>(wanted), "Throughput is " + rate,
        "FAIL: Throughput too low: " + rate);
  check(result.slowest <= 0.5, "Slowest request took " + slowest,
        "Slowest request took too long: " + slowest);
  check(result.deviation <= 0.1, "Stddev is " + deviation, "Stddev too high: " + deviation);
  cli::print_line(is_good ? "PASS" : "FAIL");
  return is_good;
}

cli::Outcome check_perf(Session& session, const CheckOptions& options) {
  constexpr std::chrono::seconds kDuration{60};
  TRY_ASSIGN(const Load load, load_named(options.load));
  TRY(session.begin(kAnyFormat));
  TRY(check_empty(session, options.prefix));
  const Interrupts interrupts(session.loop());
  cli::Progress progress("check perf", cli::Progress::Unit::kCount);
  PutLoad puts(session, {.prefix = options.prefix,
                         .connections = load.connections,
                         .per_second = load.per_second,
                         .duration = kDuration});
  TRY_ASSIGN(const PutLoadResult result, puts.run([&](std::int64_t done, double) {
    progress.update(static_cast<std::uint64_t>(done),
                    static_cast<std::uint64_t>(load.per_second * kDuration.count()));
  }));
  progress.finish();
  TRY(clean_up(session, options));
  return judge(result, load.per_second) ? cli::Outcome()
                                        : cli::Outcome(cli::failed(cli::kExitError));
}

cli::Outcome check_datascale(Session& session, const CheckOptions& options) {
  constexpr std::size_t kHalf = 512;  // the bytes of a key, and of its value
  TRY_ASSIGN(const Load load, load_named(options.load));
  TRY(session.begin(kAnyFormat));
  TRY(check_empty(session, options.prefix));
  TRY_ASSIGN(const double before, server_memory(session, session.endpoints()[0]));
  cli::print_line("Start data scale check for work load [" + std::to_string(load.keys) +
                  " key-value pairs, " + std::to_string(2 * kHalf) + " bytes per key-value, " +
                  std::to_string(load.connections) + " concurrent clients].");
  const Interrupts interrupts(session.loop());
  cli::Progress progress("check datascale", cli::Progress::Unit::kCount);
  PutLoad puts(session, {.prefix = options.prefix,
                         .connections = load.connections,
                         .key_bytes = kHalf,
                         .value_bytes = kHalf,
                         .puts = load.keys});
  TRY_ASSIGN(const PutLoadResult result, puts.run([&](std::int64_t done, double) {
    progress.update(static_cast<std::uint64_t>(done), static_cast<std::uint64_t>(load.keys));
  }));
  progress.finish();
  const auto after = server_memory(session, session.endpoints()[0]);
  TRY(clean_up(session, options));
  if (!after) return fail(after.error());
  if (!print_errors(result)) return cli::failed(cli::kExitError);
  cli::print_line("PASS: Approximate system memory used : " +
                  fixed((*after - before) / (1024 * 1024), 2) + " MB.");
  return {};
}

std::vector<cli::Flag> flags_of(CheckOptions& o) {
  return {
      {.name = "load",
       .value = &o.load,
       .help = "size of the load: s, m, l or xl",
       .choices = {"s", "m", "l", "xl"}},
      {.name = "prefix", .value = &o.prefix, .help = "prefix of the written keys; must be unused"},
      {.name = "auto-compact", .value = &o.auto_compact, .help = "compact the history afterwards"},
      {.name = "auto-defrag",
       .value = &o.auto_defrag,
       .help = "defragment the endpoints afterwards"}};
}

}  // namespace

cli::Command check_command(Session& session) {
  const auto perf = std::make_shared<CheckOptions>(), datascale = std::make_shared<CheckOptions>();
  perf->prefix = "/etcdctl-check-perf/";
  datascale->prefix = "/etcdctl-check-datascale/";
  cli::Command command{
      .use = "check <subcommand>", .summary = "Measures the cluster", .group = kOtherCommands};
  command.commands = {
      {.use = "perf [options]",
       .summary = "Writes for a minute and checks throughput and latency",
       .flags = flags_of(*perf),
       .run = [&session, perf](const cli::Arguments&) { return check_perf(session, *perf); }},
      {.use = "datascale [options]",
       .summary = "Writes many keys and prints how much memory the first endpoint needs for them",
       .flags = flags_of(*datascale),
       .run = [&session,
               datascale](const cli::Arguments&) { return check_datascale(session, *datascale); }},
  };
  return command;
}

}  // namespace etcd::ctl
