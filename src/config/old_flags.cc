#include "config/old_flags.h"

#include <algorithm>
#include <array>

#include "base/check.h"
#include "base/go_text.h"

namespace etcd::config {

namespace {

constexpr std::string_view kExperimental = "experimental-";

constexpr std::array<std::string_view, 19> kRenamed = {
    "experimental-backend-bbolt-freelist-type",
    "experimental-bootstrap-defrag-threshold-megabytes",
    "experimental-compact-hash-check-time",
    "experimental-compaction-batch-limit",
    "experimental-compaction-sleep-interval",
    "experimental-corrupt-check-time",
    "experimental-distributed-tracing-address",
    "experimental-distributed-tracing-instance-id",
    "experimental-distributed-tracing-sampling-rate",
    "experimental-distributed-tracing-service-name",
    "experimental-downgrade-check-time",
    "experimental-enable-distributed-tracing",
    "experimental-memory-mlock",
    "experimental-peer-skip-client-san-verification",
    "experimental-snapshot-catchup-entries",
    "experimental-warning-apply-duration",
    "experimental-warning-unary-request-duration",
    "experimental-watch-progress-notify-interval",
    "log-output"};

struct OldGate {
  std::string_view flag;
  std::string_view gate;
};

constexpr std::array<OldGate, 6> kOldGates = {
    {{"experimental-compact-hash-check-enabled", "CompactHashCheck"},
     {"experimental-enable-lease-checkpoint", "LeaseCheckpoint"},
     {"experimental-enable-lease-checkpoint-persist", "LeaseCheckpointPersist"},
     {"experimental-initial-corrupt-check", "InitialCorruptCheck"},
     {"experimental-stop-grpc-service-on-defrag", "StopGRPCServiceOnDefrag"},
     {"experimental-txn-mode-write-with-shared-buffer", "TxnModeWriteWithSharedBuffer"}}};

constexpr std::array<std::string_view, 2> kRemovedSwitches = {"debug", "enable-v2"};
constexpr std::array<std::string_view, 10> kRemovedTexts = {"discovery",
                                                            "discovery-proxy",
                                                            "experimental-enable-v2v3",
                                                            "log-package-levels",
                                                            "proxy",
                                                            "proxy-dial-timeout",
                                                            "proxy-failure-wait",
                                                            "proxy-read-timeout",
                                                            "proxy-refresh-interval",
                                                            "proxy-write-timeout"};

std::string successor_of(std::string_view renamed) {
  if (renamed == "log-output") return "log-outputs";
  return std::string(renamed.substr(kExperimental.size()));
}

FlagValue value_of(const std::vector<Flag>& table, std::string_view name) {
  const auto flag = std::ranges::find(table, name, &Flag::name);
  CHECK(flag != table.end(), name);
  return flag->value;
}

// The file has one of them under another name.
bool is_given(const Config& config, std::string_view name) {
  return config.is_set(std::string(name)) ||
         (name == "experimental-snapshot-catchup-entries" &&
          config.is_set("experimental-snapshot-catch-up-entries"));
}

Status check_removed(Config& config) {
  if (const std::string& proxy = config.old.texts["proxy"]; !proxy.empty() && proxy != "off")
    return fail(Errc::kInvalid, "--proxy=" + proxy + " needs the v2 API; use 'etcd grpc-proxy'");
  if (!config.old.texts["experimental-enable-v2v3"].empty())
    return fail(Errc::kInvalid, "--experimental-enable-v2v3 needs the v2 API, which etcd++ lacks");
  return {};
}

}  // namespace

std::vector<Flag> old_flag_table(Config& config) {
  const std::vector<Flag> current = flag_table(config);
  OldSettings& old = config.old;
  std::vector<Flag> table;
  const auto add = [&](std::string_view name, auto& values) {
    table.push_back({.section = "Old", .name = name, .value = &values[std::string(name)]});
  };
  for (const std::string_view name : kRenamed) {
    const FlagValue successor = value_of(current, successor_of(name));
    if (is_boolean(successor)) {
      add(name, old.switches);
    } else {
      std::holds_alternative<Duration*>(successor) ? add(name, old.durations)
                                                   : add(name, old.texts);
    }
    if (name.ends_with("catchup-entries"))
      table.back().file_key = "experimental-snapshot-catch-up-entries";
  }
  for (const OldGate& one : kOldGates) add(one.flag, old.switches);
  for (const std::string_view name : kRemovedSwitches)
    table.push_back({.section = "Old", .name = name, .value = Ignored{}});
  for (const std::string_view name : kRemovedTexts) add(name, old.texts);
  return table;
}

Status take_old_flags(Config& config) {
  TRY(check_removed(config));
  const std::vector<Flag> current = flag_table(config), old = old_flag_table(config);
  for (const std::string_view name : kRenamed) {
    const std::string text = print_value(value_of(old, name));
    if (!is_given(config, name) || text.empty() || config.is_set(successor_of(name))) continue;
    if (const Status set = set_value(value_of(current, successor_of(name)), text); !set) {
      return fail(Errc::kInvalid, "invalid value " + base::go_quote(text) + " for flag -" +
                                      std::string(name) + ": " + set.error().detail);
    }
  }
  const std::string gates = config.features.to_string();
  for (const OldGate& one : kOldGates) {
    if (!is_given(config, one.flag)) continue;
    TRY(config.features.set(std::string(one.gate) + "=" + print_value(value_of(old, one.flag))));
  }
  return config.features.set(gates);
}

std::vector<std::string> describe_old_flags(const Config& config) {
  std::vector<std::string> texts;
  const auto add = [&](std::string_view name, const std::string& meaning) {
    if (is_given(config, name)) texts.push_back("--" + std::string(name) + " " + meaning);
  };
  for (const std::string_view name : kRenamed) add(name, "stands for --" + successor_of(name));
  for (const OldGate& one : kOldGates)
    add(one.flag, "stands for the feature gate " + std::string(one.gate));
  for (const std::string_view name : kRemovedSwitches)
    add(name, name == "enable-v2" ? "has no effect: there is no v2 API" : "has no effect");
  for (const std::string_view name : kRemovedTexts) add(name, "has no effect");
  if (config.logging.logger == "capnslog") texts.emplace_back("--logger=capnslog stands for zap");
  return texts;
}

}  // namespace etcd::config
