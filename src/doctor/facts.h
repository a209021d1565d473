// Facts: all that the doctor has learned about a cluster. They are plain values, so a test or
// another front end can make them without a server.
//
// Counts cover the interval of the examination unless their name says otherwise. All texts come
// from servers or their clients, and may contain any bytes.
#pragma once

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "doctor/limits.h"
#include "doctor/tls_facts.h"

namespace etcd::doctor {

using Duration = std::chrono::nanoseconds;

// These limits are bounds of buckets in etcd's histograms.
inline constexpr Duration kSlowSync = std::chrono::milliseconds(64);
inline constexpr Duration kSlowRoundTrip = std::chrono::microseconds(51'200);

struct Timings {
  std::int64_t count = 0;
  std::int64_t slow = 0;  // So many took longer than their limit.
  Duration mean = {};
};

struct Alarm {
  std::string type;  // It is "NOSPACE" or "CORRUPT".
  std::uint64_t member = 0;

  friend bool operator==(const Alarm&, const Alarm&) = default;
};

// It comes from Status or, if that call fails, from the metrics.
struct MemberState {
  std::string version = {};
  bool is_etcdpp = false;
  bool has_leader = false;
  bool is_leader = false;
  std::int64_t revision = 0;
  std::int64_t committed = 0;
  std::int64_t applied = 0;
  std::int64_t db_bytes = 0;
  std::int64_t db_in_use_bytes = 0;
  std::int64_t quota_bytes = 0;
  std::vector<Alarm> alarms = {};
  std::vector<std::string> errors = {};  // Alarms and the lack of a leader are not among them.
};

// The connection of a member to another one.
struct Link {
  std::uint64_t peer = 0;
  std::int64_t received_bytes = 0;
  Timings round_trips_since_start = {};
  bool is_connected = true;  // At the end of the interval, it reaches that member's peer port.
};

struct CertificateExpiry {
  std::string use;
  std::int64_t expires_s = 0;  // It counts from 1970.
};

struct Volume {
  std::string name;  // It is "data", or "wal" if the WAL has a volume of its own.
  std::int64_t free_bytes = 0;
  std::int64_t size_bytes = 0;
};

struct ArchiveFlags {
  bool has_key = false;
  std::int64_t keep_s = 0;
  std::int64_t keep_bases = 0;
  bool checks = false;
};

struct ArchiveState {
  bool is_writer = false;
  std::int64_t behind_s = 0;
  std::int64_t foreign_histories = 0;
  std::optional<bool> is_shared = {};  // The member sees the files that the writer stores.
  bool has_found_damage = false;       // It has done so since its start.
  std::int64_t damage_found_s = 0;     // It counts from 1970.
  std::optional<ArchiveFlags> flags = {};
};

struct WitnessReport {
  std::string state = {};    // It is "idle", "paired", "alone" or "unprotected".
  std::string reason = {};   // Why the members are not paired.
  std::int64_t since_s = 0;  // It counts from 1970.
};

struct ReplicaLag {
  std::int64_t entries = 0;
  std::optional<Duration> time = {};  // It is unknown after a start, until a leader confirms it.
};

// The flags that decide what the member would do with an empty disk.
struct StartFlags {
  bool may_bootstrap = false;
  std::vector<std::string> join = {};
  std::vector<std::string> initial_cluster = {};  // The peer URLs; none with discovery.
};

struct MemberMetrics {
  std::int64_t started_s = 0;  // It counts from 1970.
  std::string condition = {};  // It is empty for a sound member.
  bool is_disputed = false;    // Its data differ from another member's, and no majority decides.
  std::vector<std::string> kept_files = {};  // The directories of files that a repair has replaced.
  Timings syncs = {};
  Timings syncs_since_start = {};  // Here the limit is kVerySlowSync.
  std::vector<Link> links = {};
  std::int64_t late_heartbeats = 0;
  std::int64_t leader_changes = 0;
  std::int64_t leader_changes_since_start = 0;
  std::int64_t compact_revision = 0;
  std::int64_t keys = 0;
  std::int64_t lasting_slow_watchers = 0;  // It is the lower count of both readings.
  std::int64_t open_descriptors = 0;
  std::int64_t max_descriptors = 0;
  bool skips_fsync = false;
  std::vector<CertificateExpiry> certificates = {};
  std::optional<ArchiveState> archive = {};
  bool gets_snapshot = false;       // It receives or installs a snapshot of the leader.
  std::int64_t snapshots_sent = 0;  // To clients, since its start.

  // Go's etcd reports none of the following.
  std::optional<Duration> wal_write_waiting = {};  // It is from the end of the interval.
  std::optional<bool> compacts_by_itself = {};
  std::vector<Volume> volumes = {};
  std::string outage = {};           // Why it sends callers away: the label of etcdpp_outage.
  bool loses_large_packets = false;  // It is not ready for that reason.
  std::int64_t mtu_handover_s = 0;   // It last gave up the lead for lost packets then, or never.
  bool reports_cas = false;
  std::vector<CertificateExpiry> issuers = {};  // The CAs in the chains of its own certificates.
  std::vector<CertificateExpiry> trusted_cas = {};
  std::vector<std::string> wrong_key_usages = {};  // The uses that their certificates do not allow.
  std::vector<std::string> configured_peer_urls = {};  // It is empty if the flag is not set.
  std::optional<WitnessReport> witness = {};
  std::optional<ReplicaLag> replica = {};
  std::optional<Duration> remove_absent_after = {};
  std::optional<std::int64_t> max_learners = {};
  bool is_stalled = false;  // It stays behind its leader without applying entries.
  std::optional<StartFlags> start_flags = {};
  // It is missing if the member does not enforce the quotas of prefixes.
  std::optional<std::int64_t> fullest_quota_percent = {};
};

// A member's clock is ahead of the doctor's by an amount between these bounds.
struct ClockOffset {
  Duration min = {};
  Duration max = {};
};

// How much longer the fastest linearizable read took than the fastest Status call.
struct ReadDelay {
  std::int64_t reads = 0;
  Duration delay = {};
};

struct ClientLoad {
  std::string client = {};  // It is "name@host", or a host.
  std::int64_t calls = 0;
  Duration busy = {};
};

struct LateWatch {
  std::string client = {};
  std::string key = {};
  std::int64_t revisions_behind = 0;
};

struct PrefixSize {
  std::string prefix = {};
  std::int64_t bytes = 0;
};

struct PrefixQuota {
  std::string prefix = {};  // It has Go's escapes.
  std::int64_t limit_bytes = 0;
  std::int64_t used_bytes = 0;
  std::int64_t newest_bytes = 0;  // A compaction leaves these.
  std::string error = {};         // If it is set, the quota limits nothing.

  bool is_full() const { return used_bytes >= limit_bytes; }
  std::int64_t percent() const { return limit_bytes > 0 ? 100 * used_bytes / limit_bytes : 0; }
};

// Only etcd++ has these pages, and only root may read them.
struct DebugPages {
  std::vector<ClientLoad> clients = {};  // The busiest client is first.
  std::vector<LateWatch> watches = {};   // The watch that is furthest behind is first.
  std::vector<PrefixSize> prefixes = {};
  std::int64_t history_percent = 0;  // A compaction would free about this share of the database.
  std::optional<TlsFacts> tls = {};
  std::vector<PrefixQuota> quotas = {};
  // The largest prefix of a database that is nearly full, unless Kubernetes depends on it.
  PrefixSize prefix_to_limit = {};
};

struct KeySpaceHash {
  std::int64_t revision = 0;
  std::int64_t compact_revision = 0;
  std::uint32_t hash = 0;
};

struct MemberFacts {
  std::uint64_t id = 0;
  std::string name = {};
  bool is_learner = false;
  bool is_hidden_learner = false;  // It is a learner, but lists itself as a voter.
  bool has_started = true;
  std::vector<std::string> peer_urls = {};
  std::string endpoint = {};  // The member answered there, or should have.
  std::string error = {};     // It says why the last Status call failed.
  std::optional<MemberState> state = {};
  std::optional<MemberState> earlier_state = {};  // It is from the start of the interval.
  std::optional<MemberMetrics> metrics = {};
  std::string metrics_error = {};
  std::optional<ClockOffset> clock = {};
  std::optional<ReadDelay> read_delay = {};
  std::optional<DebugPages> pages = {};
  std::string pages_error = {};
  std::optional<KeySpaceHash> hash = {};
};

// One of the user's endpoints at which no member of the cluster answers.
struct StrayEndpoint {
  std::string endpoint = {};
  std::uint64_t cluster_id = 0;  // If it is not 0, a member of that other cluster answers.
  std::string error = {};
  std::string condition = {};  // It is set if a server without a member id reports one.
};

// The doctor asks for the list of alarms. That request passes through the log of each member like
// a write, but changes nothing.
struct LogProbes {
  std::int64_t sent = 0;  // Requests that were denied do not count.
  std::int64_t committed = 0;
};

struct Facts {
  std::int64_t time_s = 0;  // It counts from 1970.
  Duration interval = {};
  std::uint64_t cluster_id = 0;
  // If it is not 0, that member has examined itself, and has not asked the others.
  std::uint64_t examiner = 0;
  // If this is not empty, MemberList failed, and the members are known from metrics alone.
  std::string member_list_error = {};
  std::vector<MemberFacts> members = {};
  std::vector<StrayEndpoint> strays = {};
  LogProbes probes = {};
  bool has_quota_keys = false;  // A read has found some. Members may also report them.
  bool compares_hashes = false;
  std::optional<std::int64_t> own_ca_expires_s = {};  // The next CA of --cacert expires then.
  // Printed commands need these flags to connect. They contain no secret.
  std::vector<std::string> connection_flags = {};
};

}  // namespace etcd::doctor
