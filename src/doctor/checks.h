// The doctor's checks, and what they share. Each check returns its findings. Pure.
//
// diagnosis.cc has their order, what each of them needs, and which of them hide others.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "cli/quoting.h"
#include "doctor/diagnosis.h"
#include "doctor/facts.h"

namespace etcd::doctor {

// Fewer probes of the log prove nothing.
inline constexpr std::int64_t kMinProbes = 10;

using cli::quoted_if_odd;
using Findings = std::vector<Finding>;

// These checks are in member_checks.cc.
Findings check_login(const Facts& facts);
Findings check_endpoints(const Facts& facts);
Findings check_cluster_ids(const Facts& facts);
Findings check_conditions(const Facts& facts);
Findings check_kept_files(const Facts& facts);
Findings check_quorum(const Facts& facts);
Findings check_reachable(const Facts& facts);
Findings check_started(const Facts& facts);
Findings check_lag(const Facts& facts);
Findings check_serving(const Facts& facts);
Findings check_learners(const Facts& facts);
Findings check_voter_count(const Facts& facts);
Findings check_versions(const Facts& facts);

// These are in site_checks.cc.
Findings check_witness(const Facts& facts);
Findings check_replicas(const Facts& facts);
// Returns a sentence for a sound pair, and one for each replica that keeps up.
std::vector<std::string> describe_sites(const Facts& facts);
// Whether the member is one of two voters, and has --witness.
bool has_witness(const MemberFacts& member);
// Whether the member has --replica.
bool is_replica(const MemberFacts& member);

// These checks are in network_checks.cc.
Findings check_partitions(const Facts& facts);
Findings check_entries(const Facts& facts);
Findings check_mtu(const Facts& facts);
Findings check_commits(const Facts& facts);
Findings check_peers(const Facts& facts);

// These checks are in speed_checks.cc.
Findings check_disks(const Facts& facts);
Findings check_links(const Facts& facts);
Findings check_heartbeats(const Facts& facts);
Findings check_elections(const Facts& facts);
Findings check_clocks(const Facts& facts);
Findings check_clients(const Facts& facts);
Findings check_watches(const Facts& facts);

// These checks are in data_checks.cc.
Findings check_alarms(const Facts& facts);
Findings check_quota(const Facts& facts);
Findings check_free_space(const Facts& facts);
Findings check_compaction(const Facts& facts);
Findings check_hashes(const Facts& facts);
Findings check_descriptors(const Facts& facts);
Findings check_certificates(const Facts& facts);
Findings check_cas(const Facts& facts);
Findings check_archive(const Facts& facts);
Findings check_fsync(const Facts& facts);

// These are in quota_checks.cc.
Findings check_prefix_quotas(const Facts& facts);
Findings check_quota_enforcement(const Facts& facts);
bool reports_quotas(const MemberFacts& member);
// The same, or it reports a prefix that should have a quota.
bool knows_of_quotas(const MemberFacts& member);

// These are in tls_checks.cc.
Findings check_rejected(const Facts& facts);
Findings check_client_certificates(const Facts& facts);
Findings check_peer_certificates(const Facts& facts);
Findings check_tls_files(const Facts& facts);
Findings check_rotation(const Facts& facts);
Findings check_peer_port(const Facts& facts);
// Returns a sentence while the members trust several CAs for their clients.
std::vector<std::string> describe_rotation(const Facts& facts);

// These are in settings_checks.cc.
Findings check_key_usages(const Facts& facts);
Findings check_peer_urls(const Facts& facts);
Findings compare_archive_settings(const Facts& facts);
// Whether the member has no key for the archive, although a voter has a key.
bool lacks_archive_key(const Facts& facts, const MemberFacts& member);

// These are in rejoin_checks.cc.
Findings check_join(const Facts& facts);
Findings check_cluster_state(const Facts& facts);
Findings find_missing_backup(const Facts& facts);
bool has_sent_snapshot(const MemberFacts& member);

// Returns the member's name for a sentence, or its id if it has no name.
std::string label_of(const MemberFacts& member);
std::string label_of(const Facts& facts, std::uint64_t id);
// Returns "a", "a and b" or "a, b and c".
std::string in_words(const std::vector<std::string>& items);
// Returns " expires at TIME." or " expired at TIME.".
std::string expiry_in_words(const Facts& facts, std::int64_t expires_s);
// Returns "0.4 ms", "31 ms" or "2.5 s".
std::string rounded(Duration duration);

bool answers(const MemberFacts& member);
bool sees_leader(const MemberFacts& member);
bool is_unsound(const MemberFacts& member);
// Returns null if the member's metrics do not have the link.
const Link* link_of(const MemberFacts& member, std::uint64_t peer);
// Returns nothing if the member's metrics do not say.
std::optional<bool> hears(const MemberFacts& member, std::uint64_t peer);
bool is_heard(const Facts& facts, const MemberFacts& silent);
// A member that has applied all that was committed at the start of the interval keeps up.
std::int64_t entries_behind(const Facts& facts, const MemberFacts& member);
// Whether a write to the member's WAL waits for its disk. Returns nothing if that is unknown.
std::optional<bool> write_waits(const Facts& facts, const MemberFacts& member);

// Returns null if no member says that it leads.
const MemberFacts* leader_of(const Facts& facts);
// Returns the words of an etcdctl command that is sent to `member`.
std::vector<std::string> command_for(const Facts& facts, const MemberFacts& member,
                                     const std::vector<std::string>& words);
// The same for a command that any voter serves. Some member must have answered.
std::vector<std::string> command_for(const Facts& facts, const std::vector<std::string>& words);

}  // namespace etcd::doctor
