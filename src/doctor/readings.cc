#include "doctor/readings.h"

#include <algorithm>
#include <cmath>
#include <cstdlib>
#include <ctime>
#include <map>

#include "base/json_reader.h"
#include "base/quota_keys.h"
#include "base/url.h"
#include "base/whole_number.h"

namespace etcd::doctor {

namespace {

// Counts are limited, so that the checks can add and multiply them.
constexpr std::int64_t kMaxCount = 1'000'000'000'000'000;
constexpr std::size_t kMaxListed = 5;

std::int64_t to_count(double value) {
  return static_cast<std::int64_t>(std::clamp(value, 0.0, static_cast<double>(kMaxCount)));
}

std::int64_t count_in(const MetricsPage& page, std::string_view name) {
  return to_count(page.value(name).value_or(0));
}

// A counter that has gone down belongs to a process that has restarted.
std::int64_t increase_of(std::int64_t before, std::int64_t after) {
  return after < before ? after : after - before;
}

std::int64_t increase_in(const MetricsPair& pages, std::string_view name) {
  return increase_of(count_in(pages.before, name), count_in(pages.after, name));
}

std::uint64_t hex_label(const MetricsPage::Series& series, std::string_view label) {
  return base::whole_number<std::uint64_t>(series.label(label), 16).value_or(0);
}

struct HistogramTotals {
  std::int64_t count = 0;
  std::int64_t slow = 0;
  double seconds = 0;

  Timings since(const HistogramTotals& earlier) const {
    const HistogramTotals start = earlier.count > count ? HistogramTotals{} : earlier;
    const std::int64_t added = count - start.count;
    if (added == 0) return {};
    const double mean_ns = (seconds - start.seconds) * 1e9 / static_cast<double>(added);
    return {added, std::clamp<std::int64_t>(slow - start.slow, 0, added),
            Duration(std::isnan(mean_ns) ? 0 : to_count(mean_ns))};
  }
};

// `peer` selects the series by their label "To"; it is 0 for a histogram without that label.
HistogramTotals histogram_in(const MetricsPage& page, const std::string& name, Duration limit,
                             std::uint64_t peer = 0) {
  const double limit_s = std::chrono::duration<double>(limit).count() * 1.001;
  HistogramTotals totals;
  std::int64_t fast = 0;
  for (const MetricsPage::Series& bucket : page.all(name + "_bucket")) {
    if (hex_label(bucket, "To") != peer) continue;
    totals.count = std::max(totals.count, to_count(bucket.value));
    if (std::strtod(bucket.label("le").c_str(), nullptr) <= limit_s)
      fast = std::max(fast, to_count(bucket.value));
  }
  totals.slow = totals.count - fast;
  for (const MetricsPage::Series& sum : page.all(name + "_sum")) {
    if (hex_label(sum, "To") == peer) totals.seconds = sum.value;
  }
  return totals;
}

std::int64_t received_from(const MetricsPage& page, std::uint64_t peer) {
  for (const MetricsPage::Series& series : page.all("etcd_network_peer_received_bytes_total")) {
    if (hex_label(series, "From") == peer) return to_count(series.value);
  }
  return 0;
}

// The series appears with the first connection.
bool is_connected_to(const MetricsPage& page, std::uint64_t peer) {
  return std::ranges::any_of(page.all("etcd_network_active_peers"), [&](const auto& series) {
    return hex_label(series, "Remote") == peer && series.value > 0;
  });
}

std::vector<Link> links_in(const MetricsPair& pages) {
  const std::uint64_t self = member_id_of(pages.after);
  std::vector<Link> links;
  for (const MetricsPage::Series& series : pages.after.all("etcd_network_known_peers")) {
    const std::uint64_t peer = hex_label(series, "Remote");
    if (series.value == 0 || peer == self) continue;
    const HistogramTotals round_trips = histogram_in(
        pages.after, "etcd_network_peer_round_trip_time_seconds", kSlowRoundTrip, peer);
    links.push_back(
        {peer, increase_of(received_from(pages.before, peer), received_from(pages.after, peer)),
         round_trips.since({}), is_connected_to(pages.after, peer)});
  }
  return links;
}

std::optional<ArchiveState> archive_in(const MetricsPage& page) {
  if (!page.value("etcdpp_archive_active")) return std::nullopt;
  ArchiveState archive{count_in(page, "etcdpp_archive_active") > 0,
                       count_in(page, "etcdpp_archive_behind_seconds"),
                       count_in(page, "etcdpp_archive_foreign_histories")};
  if (const auto shared = page.value("etcdpp_archive_shared")) archive.is_shared = *shared > 0;
  archive.has_found_damage = count_in(page, "etcdpp_archive_damage_found_total") > 0;
  archive.damage_found_s = count_in(page, "etcdpp_archive_damage_found_time_seconds");
  if (page.value("etcdpp_archive_has_key")) {
    constexpr std::int64_t kMaxKeepSeconds = Duration::max() / std::chrono::seconds(1);
    archive.flags = {
        .has_key = count_in(page, "etcdpp_archive_has_key") > 0,
        .keep_s = std::min(count_in(page, "etcdpp_archive_keep_seconds"), kMaxKeepSeconds),
        .keep_bases = count_in(page, "etcdpp_archive_keep_bases"),
        .checks = count_in(page, "etcdpp_archive_check_enabled") > 0};
  }
  return archive;
}

bool has_series_above_zero(const MetricsPage& page, std::string_view name) {
  return std::ranges::any_of(page.all(name), [](const auto& series) { return series.value > 0; });
}

// Later times would overflow as nanoseconds.
std::vector<CertificateExpiry> expiries_in(const MetricsPage& page, std::string_view name) {
  constexpr std::int64_t kMaxTimeSeconds = INT64_MAX / 1'000'000'000;
  std::vector<CertificateExpiry> expiries;
  for (const MetricsPage::Series& series : page.all(name)) {
    if (series.value > 0)
      expiries.push_back({series.label("use"), std::min(to_count(series.value), kMaxTimeSeconds)});
  }
  return expiries;
}

std::vector<Volume> volumes_in(const MetricsPage& page) {
  std::vector<Volume> volumes;
  for (const MetricsPage::Series& free : page.all("etcdpp_volume_free_bytes")) {
    Volume& volume = volumes.emplace_back(Volume{free.label("volume"), to_count(free.value)});
    for (const MetricsPage::Series& size : page.all("etcdpp_volume_size_bytes")) {
      if (size.labels == free.labels) volume.size_bytes = to_count(size.value);
    }
  }
  return volumes;
}

std::string label_that_is_set(const MetricsPage& page, std::string_view metric,
                              std::string_view label) {
  for (const MetricsPage::Series& series : page.all(metric)) {
    if (series.value > 0) return series.label(label);
  }
  return {};
}

void read_site_metrics(const MetricsPage& page, MemberMetrics& metrics) {
  if (page.value("etcdpp_witness_state")) {
    metrics.witness = {label_that_is_set(page, "etcdpp_witness_state", "state"),
                       label_that_is_set(page, "etcdpp_witness_problem", "reason"),
                       count_in(page, "etcdpp_witness_since_time_seconds")};
  }
  if (const auto entries = page.value("etcdpp_replica_lag_entries")) {
    metrics.replica = ReplicaLag{.entries = to_count(*entries)};
    // The page leaves out an infinite value.
    if (const auto lag_s = page.value("etcdpp_replica_lag_seconds"))
      metrics.replica->time = Duration(to_count(*lag_s * 1e9));
  }
  if (const auto absence_s = page.value("etcdpp_remove_absent_after_seconds"))
    metrics.remove_absent_after = Duration(to_count(*absence_s * 1e9));
  if (const auto limit = page.value("etcdpp_max_learners")) metrics.max_learners = to_count(*limit);
}

std::optional<StartFlags> start_flags_in(const MetricsPage& page) {
  if (!page.value("etcdpp_may_bootstrap")) return std::nullopt;
  StartFlags flags{.may_bootstrap = count_in(page, "etcdpp_may_bootstrap") > 0};
  for (const MetricsPage::Series& series : page.all("etcdpp_start_url"))
    (series.label("flag") == "join" ? flags.join : flags.initial_cluster)
        .push_back(series.label("url"));
  return flags;
}

std::int64_t snapshots_sent_in(const MetricsPage& page) {
  for (const MetricsPage::Series& series : page.all("grpc_server_handled_total")) {
    if (series.label("grpc_method") == "Snapshot" && series.label("grpc_code") == "OK")
      return to_count(series.value);
  }
  return 0;
}

// The metrics of CAs are missing or infinite without such a CA. They are as old as the metric of
// the WAL, so that one shows whether the member would report them.
void read_own_metrics(const MetricsPage& page, MemberMetrics& metrics) {
  if (const auto waiting_s = page.value("etcdpp_wal_write_waiting_seconds")) {
    metrics.wal_write_waiting = Duration(to_count(*waiting_s * 1e9));
    metrics.reports_cas = true;
  }
  if (const auto period_s = page.value("etcdpp_auto_compaction_retention_seconds")) {
    metrics.compacts_by_itself =
        *period_s > 0 || count_in(page, "etcdpp_auto_compaction_retention_revisions") > 0;
  }
  metrics.volumes = volumes_in(page);
  metrics.loses_large_packets = count_in(page, "etcdpp_large_packets_lost") > 0;
  metrics.outage = label_that_is_set(page, "etcdpp_outage", "cause");
  metrics.is_stalled = count_in(page, "etcdpp_stalled") > 0;
  metrics.start_flags = start_flags_in(page);
  if (const auto ratio = page.value("etcdpp_prefix_quota_fullest_ratio"))
    metrics.fullest_quota_percent = to_count(std::ceil(100 * *ratio));
  read_site_metrics(page, metrics);
  metrics.mtu_handover_s = count_in(page, "etcdpp_mtu_handover_time_seconds");
  metrics.certificates = expiries_in(page, "etcdpp_tls_certificate_expiry_time_seconds");
  metrics.issuers = expiries_in(page, "etcdpp_tls_issuer_expiry_time_seconds");
  metrics.trusted_cas = expiries_in(page, "etcdpp_tls_trusted_ca_expiry_time_seconds");
  for (const MetricsPage::Series& series : page.all("etcdpp_kept_files"))
    metrics.kept_files.push_back(series.label("path"));
  for (const MetricsPage::Series& series : page.all("etcdpp_tls_wrong_key_usage")) {
    if (series.value > 0) metrics.wrong_key_usages.push_back(series.label("use"));
  }
  for (const MetricsPage::Series& series : page.all("etcdpp_configured_peer_url"))
    metrics.configured_peer_urls.push_back(series.label("url"));
}

// Status describes an alarm as "memberID:123 alarm:NOSPACE".
std::optional<Alarm> parse_alarm(std::string_view text) {
  Alarm alarm;
  for (const std::string_view word : base::split(text, ' ')) {
    const std::string_view value = word.substr(word.find(':') + 1);
    if (word.starts_with("alarm:")) alarm.type = value;
    if (word.starts_with("memberID:"))
      alarm.member = base::whole_number<std::uint64_t>(value).value_or(0);
  }
  return alarm.type.empty() ? std::nullopt : std::optional(alarm);
}

Status read_count(const base::JsonReader& object, std::string_view key, std::int64_t& count) {
  TRY(object.read(key, count));
  count = std::clamp<std::int64_t>(count, 0, kMaxCount);
  return {};
}

Result<std::vector<base::JsonReader>> rows_in(std::string_view body, std::string_view key) {
  TRY_ASSIGN(const auto page, base::JsonReader::parse(body));
  return page.objects(key);
}

using LoadByClient = std::map<std::string, ClientLoad>;

Result<LoadByClient> load_in(std::string_view body) {
  TRY_ASSIGN(const auto rows, rows_in(body, "clients"));
  LoadByClient loads;
  for (const base::JsonReader& row : rows) {
    ClientLoad load;
    std::int64_t busy_us = 0;
    TRY(row.read("client", load.client));
    TRY_ASSIGN(const auto total, row.object("total"));
    TRY(read_count(total, "requests", load.calls));
    TRY(read_count(total, "busy_us", busy_us));
    load.busy = std::chrono::microseconds(busy_us);
    loads[load.client] = load;
  }
  return loads;
}

Result<std::vector<ClientLoad>> busiest_clients(const DebugBodies& bodies) {
  TRY_ASSIGN(LoadByClient earlier, load_in(bodies.earlier_clients));
  TRY_ASSIGN(const LoadByClient later, load_in(bodies.clients));
  std::vector<ClientLoad> clients;
  for (const auto& [client, load] : later) {
    const ClientLoad& start = earlier[client];
    clients.push_back({client, increase_of(start.calls, load.calls),
                       Duration(increase_of(start.busy.count(), load.busy.count()))});
  }
  std::ranges::sort(clients, std::greater(), &ClientLoad::busy);
  clients.resize(std::min(clients.size(), kMaxListed));
  return clients;
}

Result<std::int64_t> history_percent_in(std::string_view space) {
  constexpr double kRevisionBytes = base::kRevisionOverheadBytes;
  TRY_ASSIGN(const auto page, base::JsonReader::parse(space));
  TRY_ASSIGN(auto rows, page.objects("groups"));
  TRY_ASSIGN(auto others, page.object("others"));
  rows.push_back(std::move(others));
  std::map<std::string_view, double> sums;
  for (const base::JsonReader& row : rows) {
    for (const std::string_view key : {"bytes", "revisions", "current_bytes", "keys"}) {
      std::int64_t count = 0;
      TRY(read_count(row, key, count));
      sums[key] += static_cast<double>(count);
    }
  }
  const double all = sums["bytes"] + kRevisionBytes * sums["revisions"];
  const double current = sums["current_bytes"] + kRevisionBytes * sums["keys"];
  return all > current ? to_count(100 * (all - current) / all) : 0;
}

}  // namespace

MemberState state_of(const client::StatusResponse& status) {
  const auto count = [](auto number) { return to_count(static_cast<double>(number)); };
  MemberState state{.version = status.version,
                    .is_etcdpp = !status.etcdpp_version.empty(),
                    .has_leader = status.leader != 0,
                    .is_leader = status.leader != 0 && status.leader == status.header.member_id,
                    .revision = count(status.header.revision),
                    .committed = count(status.raftIndex),
                    .applied = count(status.raftAppliedIndex),
                    .db_bytes = count(status.dbSize),
                    .db_in_use_bytes = count(status.dbSizeInUse),
                    .quota_bytes = count(status.dbSizeQuota)};
  for (const std::string& error : status.errors) {
    if (const auto alarm = parse_alarm(error)) {
      state.alarms.push_back(*alarm);
    } else if (error != "etcdserver: no leader") {
      state.errors.push_back(error);
    }
  }
  return state;
}

std::optional<MemberState> state_of(const MetricsPage& page) {
  if (!page.value("etcd_server_has_leader")) return std::nullopt;
  MemberState state{.is_etcdpp = !page.all("etcdpp_build_info").empty(),
                    .has_leader = count_in(page, "etcd_server_has_leader") > 0,
                    .is_leader = count_in(page, "etcd_server_is_leader") > 0,
                    .revision = count_in(page, "etcd_debugging_mvcc_current_revision"),
                    .committed = count_in(page, "etcd_server_proposals_committed_total"),
                    .applied = count_in(page, "etcd_server_proposals_applied_total"),
                    .db_bytes = count_in(page, "etcd_mvcc_db_total_size_in_bytes"),
                    .db_in_use_bytes = count_in(page, "etcd_mvcc_db_total_size_in_use_in_bytes"),
                    .quota_bytes = count_in(page, "etcd_server_quota_backend_bytes")};
  for (const MetricsPage::Series& series : page.all("etcd_server_version"))
    state.version = series.label("server_version");
  for (const MetricsPage::Series& series : page.all("etcd_debugging_server_alarms")) {
    if (series.value > 0)
      state.alarms.push_back({series.label("alarm_type"), hex_label(series, "server_id")});
  }
  return state;
}

std::uint64_t member_id_of(const MetricsPage& page) {
  const auto series = page.all("etcd_server_id");
  return series.empty() ? 0 : hex_label(series.front(), "server_id");
}

std::string condition_of(const MetricsPage& page) {
  for (const MetricsPage::Series& series : page.all("etcdpp_condition")) {
    if (series.value > 0 && series.label("condition") != "sound") return series.label("condition");
  }
  return {};
}

MemberMetrics metrics_of(const MetricsPair& pages) {
  const std::string syncs = "etcd_disk_wal_fsync_duration_seconds";
  const std::string_view slow_watchers = "etcd_debugging_mvcc_slow_watcher_total";
  const MetricsPage& page = pages.after;
  MemberMetrics metrics{
      .started_s = count_in(page, "process_start_time_seconds"),
      .condition = condition_of(page),
      .is_disputed = count_in(page, "etcdpp_digest_disputed") > 0,
      .syncs =
          histogram_in(page, syncs, kSlowSync).since(histogram_in(pages.before, syncs, kSlowSync)),
      .syncs_since_start = histogram_in(page, syncs, kVerySlowSync).since({}),
      .links = links_in(pages),
      .late_heartbeats = increase_in(pages, "etcd_server_heartbeat_send_failures_total"),
      .leader_changes = increase_in(pages, "etcd_server_leader_changes_seen_total"),
      .leader_changes_since_start = count_in(page, "etcd_server_leader_changes_seen_total"),
      .compact_revision = count_in(page, "etcd_debugging_mvcc_compact_revision"),
      .keys = count_in(page, "etcd_debugging_mvcc_keys_total"),
      .lasting_slow_watchers =
          std::min(count_in(pages.before, slow_watchers), count_in(page, slow_watchers)),
      .open_descriptors = count_in(page, "process_open_fds"),
      .max_descriptors = count_in(page, "process_max_fds"),
      .skips_fsync = count_in(page, "etcdpp_unsafe_no_fsync") > 0,
      .archive = archive_in(page),
      .gets_snapshot =
          has_series_above_zero(page, "etcd_network_snapshot_receive_inflights_total") ||
          has_series_above_zero(page, "etcd_server_snapshot_apply_in_progress_total"),
      .snapshots_sent = snapshots_sent_in(page)};
  read_own_metrics(page, metrics);
  return metrics;
}

std::optional<MemberState> Reading::state() const {
  std::optional<MemberState> from_metrics = state_of(metrics);
  if (!status) return from_metrics;
  MemberState state = state_of(*status);
  // Older versions have the quota and the name of the product only in their metrics.
  if (state.quota_bytes == 0 && from_metrics) state.quota_bytes = from_metrics->quota_bytes;
  if (from_metrics && from_metrics->is_etcdpp) state.is_etcdpp = true;
  return state;
}

MemberFacts facts_of(const client::Member& listed) {
  return {.id = listed.ID,
          .name = listed.name,
          .is_learner = listed.isLearner,
          .has_started = !listed.clientURLs.empty(),
          .peer_urls = listed.peerURLs};
}

void describe(const ReadingPair& readings, MemberFacts& member) {
  const auto& [first, last] = readings;
  const Reading& newest = first.is_empty() ? first : last;
  member.error = newest.status_error;
  member.metrics_error = newest.metrics_error;
  member.earlier_state = first.state();
  member.state = last.state();
  if (!first.metrics.empty() && !last.metrics.empty())
    member.metrics = metrics_of({.before = first.metrics, .after = last.metrics});
}

std::optional<ClockOffset> clock_offset_of(const std::string& date, const RequestTimes& times) {
  std::tm parts{};
  if (::strptime(date.c_str(), "%a, %d %b %Y %H:%M:%S GMT", &parts) == nullptr) return std::nullopt;
  if (parts.tm_year < 70 || parts.tm_year > 200) return std::nullopt;
  // The server has read its clock at some time during the request, and has dropped the fraction.
  const Duration second = std::chrono::seconds(::timegm(&parts));
  return ClockOffset{second - times.answered, second + std::chrono::seconds(1) - times.sent};
}

FlagsSeen flags_in(std::string_view debug_vars) {
  std::vector<std::string> words;
  const auto page = base::JsonReader::parse(debug_vars);
  if (!page || !page->read("cmdline", words)) return {};
  FlagsSeen seen;
  for (std::size_t i = 0; i < words.size(); ++i) {
    const std::size_t equals = words[i].find('=');
    const std::string name = words[i].substr(0, equals);
    const bool has_value = equals != std::string::npos;
    const std::string next = i + 1 < words.size() ? words[i + 1] : "";
    const std::string value = has_value ? words[i].substr(equals + 1) : next;
    if (name.ends_with("-unsafe-no-fsync")) seen.skips_fsync = !has_value || value == "true";
    if (name.ends_with("-auto-compaction-retention"))
      seen.has_retention = value.find_first_of("123456789") != std::string::npos;
  }
  return seen;
}

Result<DebugPages> debug_pages_of(const DebugBodies& bodies) {
  DebugPages pages;
  TRY_ASSIGN(pages.clients, busiest_clients(bodies));
  TRY_ASSIGN(const auto watches, rows_in(bodies.watches, "watches"));
  for (const base::JsonReader& row : watches) {
    if (pages.watches.size() == kMaxListed) break;
    LateWatch& watch = pages.watches.emplace_back();
    TRY(row.read("client", watch.client));
    TRY(row.read("key", watch.key));
    TRY(read_count(row, "revisions_behind", watch.revisions_behind));
  }
  TRY_ASSIGN(const auto groups, rows_in(bodies.space, "groups"));
  for (const base::JsonReader& row : groups) {
    if (pages.prefixes.size() == kMaxListed) break;
    PrefixSize& prefix = pages.prefixes.emplace_back();
    TRY(row.read("prefix", prefix.prefix));
    TRY(read_count(row, "bytes", prefix.bytes));
  }
  TRY_ASSIGN(pages.history_percent, history_percent_in(bodies.space));
  TRY_ASSIGN(pages.tls, tls_facts_in(bodies.clients));
  TRY_ASSIGN(pages.quotas, quotas_in(bodies.space));
  TRY_ASSIGN(const auto space, base::JsonReader::parse(bodies.space));
  TRY_ASSIGN(const auto largest, space.object("prefix_to_limit"));
  TRY(largest.read("prefix", pages.prefix_to_limit.prefix));
  TRY(read_count(largest, "used_bytes", pages.prefix_to_limit.bytes));
  return pages;
}

Result<std::vector<PrefixQuota>> quotas_in(std::string_view space) {
  TRY_ASSIGN(const auto rows, rows_in(space, "quotas"));
  std::vector<PrefixQuota> quotas;
  for (const base::JsonReader& row : rows) {
    PrefixQuota& quota = quotas.emplace_back();
    TRY(row.read("prefix", quota.prefix));
    TRY(row.read("error", quota.error));
    TRY(read_count(row, "limit_bytes", quota.limit_bytes));
    TRY(read_count(row, "used_bytes", quota.used_bytes));
    TRY(read_count(row, "newest_bytes", quota.newest_bytes));
  }
  return quotas;
}

}  // namespace etcd::doctor
