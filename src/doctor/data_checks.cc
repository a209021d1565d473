// The checks of the data, its size and its safety.
#include <algorithm>
#include <map>
#include <set>

#include "base/go_text.h"
#include "cluster/full_disks.h"
#include "doctor/checks.h"

namespace etcd::doctor {

namespace {

constexpr const char* kFullSection = "docs/emergencies/troubleshooting.md#database-full";
constexpr const char* kExpirySection = "docs/operate/security.md#certificates-that-expire";
constexpr const char* kArchiveSection = "docs/operate/backup.md#set-up-an-archive";
constexpr std::int64_t kMaxRevisionsNeverCompacted = 100'000;
constexpr std::int64_t kMaxRevisionsSinceCompaction = 10'000'000;

bool is_near_limit(std::int64_t used, std::int64_t limit) {
  return limit > 0 && 100 * used > kMaxUsedPercent * limit;
}

std::string bytes_in_words(std::int64_t bytes) {
  return base::human_bytes(static_cast<std::uint64_t>(bytes));
}

std::string largest_prefixes(const MemberFacts& member) {
  if (!member.pages || member.pages->prefixes.empty()) return {};
  std::vector<std::string> prefixes;
  for (const PrefixSize& prefix : member.pages->prefixes) {
    if (prefixes.size() == 3) break;
    prefixes.push_back(quoted_if_odd(prefix.prefix) + " (" + bytes_in_words(prefix.bytes) + ")");
  }
  return " The most space goes to keys that begin with " + in_words(prefixes) + ".";
}

void add_compaction(const Facts& facts, const MemberFacts& member, Finding& finding) {
  const std::string revision = std::to_string(member.state->revision);
  finding.only_if = "no client needs a revision before " + revision;
  finding.commands.push_back(command_for(facts, {"compaction", "--physical", revision}));
}

// Go's etcd gives space back only in a defragmentation.
void add_defragmentation(const Facts& facts, Finding& finding) {
  for (const MemberFacts& member : facts.members) {
    if (member.state && !member.state->is_etcdpp)
      finding.commands.push_back(command_for(facts, member, {"defrag"}));
  }
}

// Returns about how many bytes a compaction would free; nothing if no member says.
std::optional<std::int64_t> history_bytes(const Facts& facts, const MemberFacts& member) {
  if (member.metrics && member.metrics->compact_revision >= member.state->revision) return 0;
  for (const MemberFacts& other : facts.members) {
    if (other.pages) return member.state->db_in_use_bytes / 100 * other.pages->history_percent;
  }
  return std::nullopt;
}

// A compaction cannot be undone, so it is advised only if it may end the shortage. Returns false
// if no command can.
bool advise_on_quota(const Facts& facts, const MemberFacts& member, Finding& finding) {
  const std::string other_ways = "delete keys and then compact, or raise --quota-backend-bytes.";
  const std::int64_t quota = member.state->quota_bytes;
  const std::int64_t in_use = member.state->db_in_use_bytes;
  const auto history = history_bytes(facts, member);
  finding.manual = kFullSection;
  if (!is_near_limit(in_use, quota)) {
    add_defragmentation(facts, finding);
    return true;
  }
  if (history && (20 * *history < quota || 10 * (in_use - *history) > 9 * quota)) {
    finding.text += " Old revisions take only " + bytes_in_words(*history) + ", so " + other_ways;
    return false;
  }
  if (history) finding.text += " Old revisions take about " + bytes_in_words(*history) + ".";
  if (member.metrics && member.metrics->compacts_by_itself == true)
    finding.text += " A shorter --auto-compaction-retention would keep fewer revisions.";
  if (!history || is_near_limit(in_use - *history, quota))
    finding.text += " If a compaction frees too little, " + other_ways;
  add_compaction(facts, member, finding);
  add_defragmentation(facts, finding);
  return true;
}

// Returns the member that has the least space left. Some member must have a state.
const MemberFacts& fullest_member(const Facts& facts) {
  return *std::ranges::max_element(facts.members, {}, [](const MemberFacts& member) {
    if (!member.state) return -1.0;
    const MemberState& state = *member.state;
    const std::int64_t used = state.is_etcdpp ? state.db_in_use_bytes : state.db_bytes;
    return state.quota_bytes > 0
               ? static_cast<double>(used) / static_cast<double>(state.quota_bytes)
               : 0.0;
  });
}

std::string usage_of(const MemberFacts& member) {
  const MemberState& state = *member.state;
  return "The database of " + label_of(member) + " takes " + bytes_in_words(state.db_bytes) +
         " of its quota of " + bytes_in_words(state.quota_bytes) + ", and " +
         bytes_in_words(state.db_in_use_bytes) + " are in use." + largest_prefixes(member);
}

bool is_nearly_full(const MemberState& state) {
  return is_near_limit(state.is_etcdpp ? state.db_in_use_bytes : state.db_bytes, state.quota_bytes);
}

// `alarm disarm` would end all alarms, so `may_disarm` is false if there are others.
Finding no_space(const Facts& facts, bool may_disarm) {
  const MemberFacts& member = fullest_member(facts);
  Finding finding{.text = "The alarm NOSPACE is up, so writes fail. " + usage_of(member),
                  .manual = kFullSection};
  const bool has_space_then =
      !is_nearly_full(*member.state) || advise_on_quota(facts, member, finding);
  if (has_space_then && may_disarm)
    finding.commands.push_back(command_for(facts, {"alarm", "disarm"}));
  return finding;
}

// Returns nothing if the volume has space for two segments, and for the database to reach its
// quota. With less, the disk fills before the quota can raise its alarm.
std::optional<Finding> short_volume(const MemberFacts& member, const Volume& volume) {
  const MemberState& state = *member.state;
  const std::int64_t growth =
      volume.name == "wal" ? 0 : std::max<std::int64_t>(state.quota_bytes - state.db_bytes, 0);
  if (volume.free_bytes >= kMinFreeBytes + growth) return std::nullopt;
  const bool is_full = volume.free_bytes < kWalSegmentBytes;
  std::string text = "The " + std::string(volume.name == "wal" ? "WAL" : "data") + " disk of " +
                     label_of(member) + " has only " + bytes_in_words(volume.free_bytes) + " of " +
                     bytes_in_words(volume.size_bytes) + " free";
  if (is_full || growth == 0) {
    text += ", and a segment of the WAL takes " + bytes_in_words(kWalSegmentBytes) +
            ". Writes stop when the disk is full. Free some space, or enlarge the disk.";
  } else {
    text += ", but the quota lets the database grow by " + bytes_in_words(growth) +
            ", and the WAL needs space, too. Enlarge the disk, or lower --quota-backend-bytes.";
  }
  return Finding{.severity = is_full ? Severity::kProblem : Severity::kWarning,
                 .text = text,
                 .manual = "docs/emergencies/troubleshooting.md#disk-full"};
}

// Only the leader compacts. Returns an empty text if every voter would.
std::string compaction_advice(const Facts& facts) {
  std::vector<std::string> unset;
  bool is_set_anywhere = false;
  bool is_unknown = false;
  for (const MemberFacts& member : facts.members) {
    if (member.is_learner || !member.metrics) continue;
    const std::optional<bool> is_set = member.metrics->compacts_by_itself;
    is_set_anywhere |= is_set == true;
    is_unknown |= !is_set.has_value();
    if (is_set != true) unset.push_back(label_of(member));
  }
  if (unset.empty()) return {};
  const std::string where = is_set_anywhere ? in_words(unset) + ", too" : "all members";
  return is_unknown ? "Make sure that --auto-compaction-retention is set on " + where + "."
                    : "Set --auto-compaction-retention on " + where + ".";
}

// The users of the CAs that expire at one time.
struct CaUsers {
  std::vector<std::string> members;
  std::set<std::string> sides;
  bool is_issuer = false;

  void add(const MemberFacts& member, const std::string& use) {
    if (members.empty() || members.back() != label_of(member)) members.push_back(label_of(member));
    sides.insert(use == "client" ? "clients" : "peers");
  }
};

// Damage whose time is unknown may be recent.
void find_archive_damage(const Facts& facts, Findings& findings) {
  std::vector<std::string> finders;
  for (const MemberFacts& member : facts.members) {
    if (!member.metrics || !member.metrics->archive) continue;
    const ArchiveState& archive = *member.metrics->archive;
    const bool is_old = facts.time_s - archive.damage_found_s >= kEventNoticeSeconds;
    if (archive.has_found_damage && !is_old) finders.push_back(label_of(member));
  }
  if (finders.empty()) return;
  findings.push_back({.severity = Severity::kWarning,
                      .text = in_words(finders) +
                              " found damaged or missing objects in the archive. Run 'etcdutl "
                              "archive check' to see what is lost, and look for a failing disk.",
                      .manual = kArchiveSection});
}

}  // namespace

Findings check_alarms(const Facts& facts) {
  std::vector<Alarm> alarms;
  for (const MemberFacts& member : facts.members) {
    if (!member.state) continue;
    for (const Alarm& alarm : member.state->alarms) {
      if (std::ranges::count(alarms, alarm) == 0) alarms.push_back(alarm);
    }
  }
  Findings findings;
  for (const Alarm& alarm : alarms) {
    if (alarm == Alarm{"NOSPACE", cluster::kFullDisksAlarm.member.value}) {
      findings.push_back(
          {.text = "The alarm NOSPACE is up, so writes fail: no majority has disk space. Compact, "
                   "delete keys, free some space, or enlarge the disks.",
           .manual = "docs/emergencies/troubleshooting.md#disk-full"});
    }
    if (alarm.type == "NOSPACE") continue;
    findings.push_back(
        {.text = "The alarm " + quoted_if_odd(alarm.type) + " is up, so writes fail. " +
                 (alarm.member == 0 ? "No majority of the members holds the same data."
                                    : "It names " + label_of(facts, alarm.member) + "."),
         .manual = "docs/emergencies/recover.md#the-alarm-corrupt"});
  }
  if (findings.size() < alarms.size())
    findings.push_back(no_space(facts, /*may_disarm=*/findings.empty()));
  return findings;
}

Findings check_quota(const Facts& facts) {
  const MemberFacts& member = fullest_member(facts);
  if (!is_nearly_full(*member.state)) return {};
  Finding finding{.severity = Severity::kWarning, .text = usage_of(member)};
  (void)advise_on_quota(facts, member, finding);
  return {finding};
}

Findings check_free_space(const Facts& facts) {
  Findings findings;
  for (const MemberFacts& member : facts.members) {
    if (!member.state || !member.metrics) continue;
    for (const Volume& volume : member.metrics->volumes) {
      if (auto finding = short_volume(member, volume)) findings.push_back(std::move(*finding));
    }
  }
  return findings;
}

Findings check_compaction(const Facts& facts) {
  const std::string advice = compaction_advice(facts);
  if (advice.empty()) return {};
  const bool is_off = std::ranges::all_of(facts.members, [](const MemberFacts& member) {
    return !member.metrics || member.metrics->compacts_by_itself == false;
  });
  for (const MemberFacts& member : facts.members) {
    if (!member.state || !member.metrics) continue;
    const std::int64_t compacted = member.metrics->compact_revision;
    const std::int64_t kept = member.state->revision - compacted;
    const std::int64_t limit =
        compacted == 0 ? kMaxRevisionsNeverCompacted : kMaxRevisionsSinceCompaction;
    if (kept < limit || kept < 2 * member.metrics->keys) continue;
    Finding finding{
        .severity = Severity::kWarning,
        .text = (is_off ? "Nothing compacts the history: it has " : "The history has ") +
                std::to_string(kept) + " revisions for " + std::to_string(member.metrics->keys) +
                " keys. " + advice,
        .manual = kFullSection};
    if (is_off) add_compaction(facts, member, finding);
    return {finding};
  }
  return {};
}

// Hashes can be compared only between members that have compacted to the same revision.
Findings check_hashes(const Facts& facts) {
  Findings findings;
  for (const MemberFacts& member : facts.members) {
    if (!member.hash) continue;
    std::vector<std::string> differing;
    std::size_t agreeing = 0;
    for (const MemberFacts& other : facts.members) {
      if (!other.hash || other.hash->compact_revision != member.hash->compact_revision) continue;
      other.hash->hash == member.hash->hash ? (void)++agreeing
                                            : differing.push_back(label_of(other));
    }
    if (differing.size() < agreeing) continue;
    findings.push_back({.text = label_of(member) + " holds other data than " + in_words(differing) +
                                " at revision " + std::to_string(member.hash->revision) + ".",
                        .manual = "docs/emergencies/recover.md#choose-a-history"});
  }
  return findings;
}

Findings check_descriptors(const Facts& facts) {
  Findings findings;
  for (const MemberFacts& member : facts.members) {
    if (!member.metrics) continue;
    const MemberMetrics& metrics = *member.metrics;
    if (!is_near_limit(metrics.open_descriptors, metrics.max_descriptors)) continue;
    findings.push_back({.severity = Severity::kWarning,
                        .text = label_of(member) + " uses " +
                                std::to_string(metrics.open_descriptors) + " of its " +
                                std::to_string(metrics.max_descriptors) +
                                " file descriptors. Raise LimitNOFILE, and look for a client that "
                                "never closes its connections."});
  }
  return findings;
}

Findings check_certificates(const Facts& facts) {
  Findings findings;
  for (const MemberFacts& member : facts.members) {
    if (!member.metrics || member.metrics->certificates.empty()) continue;
    const CertificateExpiry& first =
        *std::ranges::min_element(member.metrics->certificates, {}, &CertificateExpiry::expires_s);
    const std::int64_t left_s = first.expires_s - facts.time_s;
    if (left_s >= kCertificateNoticeSeconds) continue;
    findings.push_back({.severity = left_s <= 0 ? Severity::kProblem : Severity::kWarning,
                        .text = "The " + quoted_if_odd(first.use) + " certificate of " +
                                label_of(member) + expiry_in_words(facts, first.expires_s),
                        .manual = kExpirySection});
  }
  return findings;
}

// Members usually share their CAs, so each time gives one finding. A trusted CA may be unused, so
// its expiry is only a warning.
Findings check_cas(const Facts& facts) {
  std::map<std::int64_t, CaUsers> users_by_time;
  for (const MemberFacts& member : facts.members) {
    if (!member.metrics) continue;
    for (const CertificateExpiry& ca : member.metrics->trusted_cas)
      users_by_time[ca.expires_s].add(member, ca.use);
    for (const CertificateExpiry& ca : member.metrics->issuers) {
      users_by_time[ca.expires_s].add(member, ca.use);
      users_by_time[ca.expires_s].is_issuer = true;
    }
  }
  if (facts.own_ca_expires_s) users_by_time.try_emplace(*facts.own_ca_expires_s);
  Findings findings;
  for (const auto& [expires_s, users] : users_by_time) {
    if (expires_s - facts.time_s >= kCertificateNoticeSeconds) break;
    const std::string which = users.members.empty()
                                  ? "in --cacert"
                                  : "of " + in_words(users.members) + " for " +
                                        in_words({users.sides.begin(), users.sides.end()});
    const bool is_outage = users.is_issuer && expires_s <= facts.time_s;
    findings.push_back({.severity = is_outage ? Severity::kProblem : Severity::kWarning,
                        .text = "A CA certificate " + which + expiry_in_words(facts, expires_s) +
                                " All certificates that it has signed end with it.",
                        .manual = kExpirySection});
  }
  return findings;
}

Findings check_archive(const Facts& facts) {
  Findings findings = find_missing_backup(facts);
  std::vector<std::string> unshared;
  bool is_wanted = false;
  bool may_have_writer = false;
  for (const MemberFacts& member : facts.members) {
    may_have_writer |= !member.metrics;
    if (!member.metrics || !member.metrics->archive) continue;
    const ArchiveState& archive = *member.metrics->archive;
    is_wanted = true;
    may_have_writer |= archive.is_writer;
    if (archive.is_shared == false && !lacks_archive_key(facts, member))
      unshared.push_back(label_of(member));
    if (archive.foreign_histories > 0) {
      findings.push_back({.text = "The archive of " + label_of(member) +
                                  " has data that this cluster lacks. The cluster may have started "
                                  "empty, or be a clone.",
                          .manual = "docs/emergencies/restore.md#several-histories"});
    } else if (archive.behind_s > kMaxArchiveDelaySeconds) {
      findings.push_back({.text = label_of(member) +
                                  " has stored nothing restorable in the archive for " +
                                  std::to_string(archive.behind_s) + " s. Its log says why.",
                          .manual = kArchiveSection});
    }
  }
  if (!unshared.empty()) {
    findings.push_back(
        {.text =
             "The files that another member stores in the archive are missing "
             "or unreadable on " +
             in_words(unshared) +
             ", so the hosts would restore different states. --archive-to must "
             "name storage that all members share, and --archive-key-file must hold the same keys.",
         .manual = kArchiveSection});
  }
  if (is_wanted && !may_have_writer && findings.empty()) {
    findings.push_back(
        {.severity = Severity::kWarning,
         .text = "No member writes the archive. Look for 'archive cannot be written' in the logs.",
         .manual = kArchiveSection});
  }
  find_archive_damage(facts, findings);
  const Findings unequal = compare_archive_settings(facts);
  findings.insert(findings.begin(), unequal.begin(), unequal.end());
  return findings;
}

Findings check_fsync(const Facts& facts) {
  std::vector<std::string> members;
  for (const MemberFacts& member : facts.members) {
    if (member.metrics && member.metrics->skips_fsync) members.push_back(label_of(member));
  }
  if (members.empty()) return {};
  return {{.severity = Severity::kWarning,
           .text = "--unsafe-no-fsync is set on " + in_words(members) +
                   ". A power cut can lose acknowledged writes and damage the data."}};
}

}  // namespace etcd::doctor
