#include "doctor/report.h"

#include <algorithm>
#include <array>
#include <utility>

#include "base/go_text.h"
#include "base/json_writer.h"
#include "base/url.h"
#include "cli/quoting.h"
#include "cluster/member.h"

namespace etcd::doctor {

namespace {

constexpr std::size_t kLabelColumns = 9;
constexpr std::size_t kLineColumns = 100;
constexpr std::array kLabels = {"PROBLEM", "WARNING", "ADVICE"};  // In the order of Severity.

std::string wrapped(std::string label, std::string_view sentences) {
  const std::string text = cli::on_one_line(sentences);
  std::string lines;
  std::string line = std::move(label);
  line.resize(kLabelColumns - 1, ' ');
  for (const std::string_view word : base::split(text, ' ')) {
    if (line.size() >= kLabelColumns && line.size() + 1 + word.size() > kLineColumns) {
      lines += line + "\n";
      line.assign(kLabelColumns - 1, ' ');
    }
    line.append(" ").append(word);
  }
  return lines + line + "\n";
}

// A command stays on one line, so that it can be copied.
std::string finding_text(const Finding& finding) {
  std::string text = wrapped(kLabels.at(std::to_underlying(finding.severity)), finding.text);
  if (!finding.only_if.empty()) text += wrapped("", "If " + finding.only_if + ":");
  for (const std::vector<std::string>& command : finding.commands)
    text += std::string(kLabelColumns + 2, ' ') + cli::shell_line(command) + "\n";
  if (!finding.manual.empty()) text += wrapped("", "See " + finding.manual);
  return text;
}

std::string summary_of(const Diagnosis& diagnosis) {
  std::string text = std::to_string(diagnosis.passed.size()) + " checks passed.";
  std::vector<std::string> checks;
  for (const SkippedCheck& skipped : diagnosis.skipped) checks.push_back(skipped.check);
  if (!checks.empty()) text += " Not checked: " + base::join(checks, ", ") + ".";
  if (!diagnosis.unexamined.empty())
    text += " Not examined: " + base::join(diagnosis.unexamined, ", ") + ".";
  return text;
}

// Writes facts and findings as fields of an object.
class FactsWriter {
 public:
  explicit FactsWriter(base::JsonWriter& json) : json_(json) {}

  template <typename T>
  FactsWriter& field(std::string_view key, const T& value) {
    json_.key(key);
    write(value);
    return *this;
  }
  template <typename T>
  FactsWriter& field(std::string_view key, const std::optional<T>& value) {
    return value ? field(key, *value) : *this;
  }

 private:
  FactsWriter& begin() {
    json_.begin_object();
    return *this;
  }
  void end() { json_.end_object(); }

  void write(bool value) { json_.boolean(value); }
  void write(std::int64_t value) { json_.number(value); }
  void write(std::uint64_t id) { json_.text(cluster::to_hex(id)); }
  void write(Duration value) { json_.number(value / std::chrono::microseconds(1)); }
  void write(const std::string& value) { json_.text(value); }
  template <typename T>
  void write(const std::vector<T>& values) {
    json_.begin_array();
    for (const T& value : values) write(value);
    json_.end_array();
  }

  // clang-format off
  void write(const Timings& t) {
    begin().field("count", t.count).field("slow", t.slow).field("mean_us", t.mean).end();
  }
  void write(const Alarm& a) { begin().field("type", a.type).field("member", a.member).end(); }
  void write(const MemberState& s) {
    begin().field("version", s.version).field("is_etcdpp", s.is_etcdpp)
        .field("has_leader", s.has_leader).field("is_leader", s.is_leader)
        .field("revision", s.revision).field("committed", s.committed).field("applied", s.applied)
        .field("db_bytes", s.db_bytes).field("db_in_use_bytes", s.db_in_use_bytes)
        .field("quota_bytes", s.quota_bytes).field("alarms", s.alarms).field("errors", s.errors)
        .end();
  }
  void write(const Link& l) {
    begin().field("peer", l.peer).field("received_bytes", l.received_bytes)
        .field("round_trips_since_start", l.round_trips_since_start)
        .field("is_connected", l.is_connected).end();
  }
  void write(const Volume& v) {
    begin().field("name", v.name).field("free_bytes", v.free_bytes)
        .field("size_bytes", v.size_bytes).end();
  }
  void write(const WitnessReport& w) {
    begin().field("state", w.state).field("reason", w.reason).field("since_s", w.since_s).end();
  }
  void write(const ReplicaLag& r) {
    begin().field("lag_entries", r.entries).field("lag_us", r.time).end();
  }
  void write(const CertificateExpiry& c) {
    begin().field("use", c.use).field("expires_s", c.expires_s).end();
  }
  void write(const ArchiveFlags& f) {
    begin().field("has_key", f.has_key).field("keep_s", f.keep_s)
        .field("keep_bases", f.keep_bases).field("checks", f.checks).end();
  }
  void write(const ArchiveState& a) {
    begin().field("is_writer", a.is_writer).field("behind_s", a.behind_s)
        .field("foreign_histories", a.foreign_histories).field("is_shared", a.is_shared)
        .field("has_found_damage", a.has_found_damage)
        .field("damage_found_s", a.damage_found_s).field("flags", a.flags).end();
  }
  void write(const StartFlags& f) {
    begin().field("may_bootstrap", f.may_bootstrap).field("join", f.join)
        .field("initial_cluster", f.initial_cluster).end();
  }
  void write(const MemberMetrics& m) {
    begin().field("started_s", m.started_s).field("condition", m.condition)
        .field("syncs", m.syncs).field("syncs_since_start", m.syncs_since_start)
        .field("links", m.links).field("late_heartbeats", m.late_heartbeats)
        .field("leader_changes", m.leader_changes)
        .field("leader_changes_since_start", m.leader_changes_since_start)
        .field("compact_revision", m.compact_revision).field("keys", m.keys)
        .field("lasting_slow_watchers", m.lasting_slow_watchers)
        .field("open_descriptors", m.open_descriptors).field("max_descriptors", m.max_descriptors)
        .field("is_disputed", m.is_disputed).field("kept_files", m.kept_files)
        .field("skips_fsync", m.skips_fsync).field("certificates", m.certificates)
        .field("archive", m.archive).field("gets_snapshot", m.gets_snapshot)
        .field("wal_write_waiting_us", m.wal_write_waiting)
        .field("compacts_by_itself", m.compacts_by_itself).field("volumes", m.volumes)
        .field("loses_large_packets", m.loses_large_packets).field("outage", m.outage)
        .field("mtu_handover_s", m.mtu_handover_s)
        .field("witness", m.witness).field("replica", m.replica)
        .field("remove_absent_after_us", m.remove_absent_after)
        .field("max_learners", m.max_learners).field("is_stalled", m.is_stalled)
        .field("snapshots_sent", m.snapshots_sent).field("start_flags", m.start_flags)
        .field("wrong_key_usages", m.wrong_key_usages)
        .field("configured_peer_urls", m.configured_peer_urls)
        .field("issuers", m.issuers).field("trusted_cas", m.trusted_cas).end();
  }
  void write(const ClockOffset& c) { begin().field("min_us", c.min).field("max_us", c.max).end(); }
  void write(const ReadDelay& r) {
    begin().field("reads", r.reads).field("delay_us", r.delay).end();
  }
  void write(const ClientLoad& c) {
    begin().field("client", c.client).field("calls", c.calls)
        .field("busy_us", c.busy).end();
  }
  void write(const LateWatch& w) {
    begin().field("client", w.client).field("key", w.key)
        .field("revisions_behind", w.revisions_behind).end();
  }
  void write(const PrefixSize& p) {
    begin().field("prefix", p.prefix).field("bytes", p.bytes).end();
  }
  void write(const DebugPages& p) {
    begin().field("clients", p.clients).field("watches", p.watches).field("prefixes", p.prefixes)
        .field("history_percent", p.history_percent).end();
  }
  void write(const KeySpaceHash& h) {
    begin().field("revision", h.revision).field("compact_revision", h.compact_revision)
        .field("hash", std::int64_t{h.hash}).end();
  }
  void write(const MemberFacts& m) {
    begin().field("id", m.id).field("name", m.name).field("is_learner", m.is_learner)
        .field("has_started", m.has_started).field("endpoint", m.endpoint).field("error", m.error)
        .field("peer_urls", m.peer_urls).field("is_hidden_learner", m.is_hidden_learner)
        .field("state", m.state).field("earlier_state", m.earlier_state)
        .field("metrics", m.metrics).field("metrics_error", m.metrics_error)
        .field("clock_offset", m.clock).field("read_delay", m.read_delay)
        .field("pages", m.pages).field("pages_error", m.pages_error).field("hash", m.hash).end();
  }
  void write(const StrayEndpoint& s) {
    begin().field("endpoint", s.endpoint).field("cluster_id", s.cluster_id)
        .field("error", s.error).field("condition", s.condition).end();
  }
  void write(const LogProbes& p) {
    begin().field("sent", p.sent).field("committed", p.committed).end();
  }
  void write(const Facts& f) {
    begin().field("time_s", f.time_s).field("interval_us", f.interval)
        .field("cluster_id", f.cluster_id).field("member_list_error", f.member_list_error)
        .field("members", f.members).field("stray_endpoints", f.strays)
        .field("log_probes", f.probes).field("own_ca_expires_s", f.own_ca_expires_s).end();
  }
  void write(const SkippedCheck& s) {
    begin().field("check", s.check).field("reason", s.reason).end();
  }
  void write(const Finding& f) {
    std::vector<std::string> commands;
    for (const std::vector<std::string>& words : f.commands)
      commands.push_back(cli::shell_line(words));
    begin().field("check", f.check)
        .field("severity", base::lower_case(kLabels.at(std::to_underlying(f.severity))))
        .field("text", f.text).field("only_if", f.only_if).field("commands", commands)
        .field("manual", f.manual).end();
  }
  // clang-format on

  base::JsonWriter& json_;
};

}  // namespace

std::string report_text(const Diagnosis& diagnosis) {
  std::string text;
  for (const Finding& finding : diagnosis.findings) text += finding_text(finding);
  for (const std::string& note : diagnosis.notes) text += wrapped("OK", note);
  if (!diagnosis.passed.empty()) text += wrapped("OK", summary_of(diagnosis));
  std::vector<SkippedCheck> by_reason;
  for (const SkippedCheck& skipped : diagnosis.skipped) {
    const auto same = std::ranges::find(by_reason, skipped.reason, &SkippedCheck::reason);
    same == by_reason.end() ? by_reason.push_back(skipped)
                            : (void)same->check.append(", " + skipped.check);
  }
  for (const SkippedCheck& skipped : by_reason)
    text += wrapped("SKIPPED", skipped.check + " (" + skipped.reason + ")");
  return text;
}

std::string report_json(const Facts& facts, const Diagnosis& diagnosis) {
  base::JsonWriter json;
  FactsWriter(json.begin_object())
      .field("findings", diagnosis.findings)
      .field("passed", diagnosis.passed)
      .field("skipped", diagnosis.skipped)
      .field("unexamined", diagnosis.unexamined)
      .field("facts", facts);
  return json.end_object().take();
}

}  // namespace etcd::doctor
