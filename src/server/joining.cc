#include "server/joining.h"

#include <algorithm>
#include <chrono>
#include <optional>
#include <thread>
#include <utility>

#include "cluster/json_reader.h"
#include "cluster/version_policy.h"
#include "peer/identity.h"
#include "rpc/loop.h"
#include "server/ask_now.h"
#include "server/initial_members.h"
#include "server/threads.h"

namespace etcd::server {

namespace {

constexpr std::int64_t kJoinNs = 10 * rpc::kSecond;
constexpr std::int64_t kBootstrapNs = rpc::kSecond;
constexpr std::int64_t kAnswerLimitNs = 7 * rpc::kSecond;
// For so long the list may not fit: who is asked may not have applied yet that this member was added.
constexpr std::chrono::seconds kPatience{2};
constexpr std::chrono::milliseconds kUntilNextList{100};
// So long nobody may answer: the only other member may be on its way up.
constexpr std::chrono::seconds kUntilAnswered{5};
constexpr std::chrono::milliseconds kUntilNextQuestion{500};

struct Found {
  ClusterId cluster;
  std::vector<cluster::Member> members;
};

Result<Found> read_answer(const peer::Answer& answer) {
  TRY_ASSIGN(std::vector<cluster::Member> members, cluster::parse_member_list(answer.body));
  const auto id = peer::parse_hex_id(answer.fields.find("x-etcd-cluster-id").value_or(""));
  if (answer.status != 200 || !id) return fail(Errc::kInvalid, "the answer is no list of members");
  if (members.empty()) return fail(Errc::kInvalid, "failed to get raft cluster member(s) from the given URLs");
  return Found{ClusterId(*id), std::move(members)};
}

Result<Found> ask_others(const std::vector<cluster::InitialMember>& initial, const std::string& local_name, std::int64_t limit_ns, const MemberTls& tls, base::Logger& logger) {
  std::vector<std::string> urls;
  for (const cluster::InitialMember& member : initial) {
    if (member.name != local_name) urls.insert(urls.end(), member.peer_urls.begin(), member.peer_urls.end());
  }
  std::sort(urls.begin(), urls.end());
  for (const std::string& url : urls) {
    const auto answer = ask_now({.urls = {url}, .target = "/members", .limit_ns = limit_ns, .tls = tls});
    const auto found = answer ? read_answer(*answer) : Result<Found>(fail(answer.error()));
    if (found) return found;
    logger.warn("failed to get cluster response", {{"address", url + "/members"}, base::LogField(found.error())});
  }
  return fail(Errc::kInvalid, "could not retrieve cluster information from the given URLs");
}

// Measures how long this member has waited for others, without its own pauses.
class Stopwatch {
 public:
  Stopwatch() { clock_.start(); }
  std::chrono::nanoseconds elapsed() {
    return std::chrono::nanoseconds(clock_.monotonic_ns() - started_ns_);
  }

 private:
  ProcessClock clock_;
  std::int64_t started_ns_ = clock_.monotonic_ns();
};

// Where this member has just been added to a cluster of one, only that one can answer, and it may
// have been restarted a moment ago.
Result<Found> wait_for_others(const std::vector<cluster::InitialMember>& initial,
                              const std::string& local_name, const MemberTls& tls,
                              base::Logger& logger) {
  Stopwatch waited;
  for (;;) {
    auto found = ask_others(initial, local_name, kJoinNs, tls, logger);
    if (found || waited.elapsed() >= kUntilAnswered) return found;
    std::this_thread::sleep_for(kUntilNextQuestion);
  }
}

// Nothing if the member does not say what version its cluster has.
std::optional<cluster::Version> cluster_version(const Result<peer::Answer>& answer) {
  const auto object = answer && answer->status == 200 ? cluster::JsonReader::parse(answer->body) : Result<cluster::JsonReader>(fail(Errc::kInvalid));
  std::string text;
  if (!object || !object->read("etcdcluster", text)) return std::nullopt;
  return cluster::parse_version(text);
}

struct ToldVersion {
  const cluster::Member* member;
  cluster::Version cluster;
};

// The cluster's version as the other members say it. `others` must outlive the result. A cluster of
// one may have been restarted since it gave its list of members.
std::vector<ToldVersion> wait_for_versions(const std::vector<cluster::Member>& others,
                                           const MemberTls& tls) {
  Stopwatch waited;
  for (;;) {
    std::vector<ToldVersion> told;
    for (const cluster::Member& member : others) {
      const auto version = cluster_version(ask_now({.urls = member.peer_urls,
                                                    .target = "/version",
                                                    .limit_ns = kAnswerLimitNs,
                                                    .tls = tls}));
      if (version) told.push_back({&member, *version});
    }
    if (!told.empty() || waited.elapsed() >= kUntilAnswered) return told;
    std::this_thread::sleep_for(kUntilNextQuestion);
  }
}

// Whether the other members are a quorum without this one. They need a quorum to say whether a
// downgrade is under way. A cluster of one that has just added this member has none.
bool have_quorum(const cluster::Bootstrap& cluster) {
  const auto voters = std::ranges::count(cluster.members, false, &cluster::Member::is_learner);
  const auto others = cluster.local().is_learner ? voters : voters - 1;
  return others > voters / 2;
}

// Whether a downgrade is under way, by the first answer that one of the others gives. Asks only if
// the answer matters.
bool is_going_down(const std::vector<ToldVersion>& versions, const cluster::Bootstrap& cluster,
                   const MemberTls& tls) {
  const cluster::Version own = cluster::minor_of(cluster::kServerVersion);
  const auto is_higher = [&](const ToldVersion& told) { return told.cluster > own; };
  const auto is_lower = [&](const ToldVersion& told) { return told.cluster < own; };
  const bool matters = std::ranges::any_of(versions, is_higher) ||
                       (std::ranges::any_of(versions, is_lower) && have_quorum(cluster));
  if (!matters) return false;
  for (const ToldVersion& told : versions) {
    const auto answer = ask_now({.urls = told.member->peer_urls,
                                 .target = "/downgrade/enabled",
                                 .limit_ns = kAnswerLimitNs,
                                 .tls = tls});
    if (answer && answer->status == 200) return answer->body.starts_with("true");
  }
  return false;
}

// At least one of the others must say the cluster's version, and none may say one that this program
// does not fit in with.
Status check_versions(const cluster::Bootstrap& cluster, const MemberTls& tls,
                      base::Logger& logger) {
  std::vector<cluster::Member> others = cluster.members;
  std::erase_if(others, [&](const cluster::Member& one) { return one.id == cluster.local_id; });
  Error incompatible{Errc::kInvalid, "incompatible with current running cluster"};
  const std::vector<ToldVersion> versions = wait_for_versions(others, tls);
  const bool goes_down = is_going_down(versions, cluster, tls);
  for (const auto& [member, version] : versions) {
    if (cluster::may_join(version, goes_down)) continue;
    const bool is_low = version < cluster::kServerVersion;
    logger.warn(is_low ? "cluster version of remote member is not compatible; too low"
                       : "cluster version of remote member is not compatible; too high",
                {{"remote-member-id", cluster::to_hex(member->id)},
                 {"remote-member-cluster-version", cluster::to_string(version)}});
    if (goes_down) {
      incompatible.detail +=
          ": it is being downgraded; to add this member, call that off with 'etcdctl downgrade "
          "cancel'";
    }
    return fail(incompatible);
  }
  return versions.empty() ? Status(fail(incompatible)) : Status();
}

// A host's name and its address are the same.
Result<cluster::Bootstrap> match_resolved(const std::vector<cluster::InitialMember>& initial, const Found& found, const std::string& local_name,
                                          const NameService& names) {
  std::vector<cluster::InitialMember> named = initial;
  for (cluster::InitialMember& member : named)
    member.peer_urls = dns::resolved(member.peer_urls, names);
  std::vector<cluster::Member> running = found.members;
  for (cluster::Member& member : running) member.peer_urls = dns::resolved(member.peer_urls, names);
  TRY_ASSIGN(cluster::Bootstrap matched, cluster::match_existing(named, found.cluster, running, local_name));
  for (cluster::Member& member : matched.members) member.peer_urls = std::ranges::find(initial, member.name, &cluster::InitialMember::name)->peer_urls;
  return matched;
}

Result<cluster::Bootstrap> match_others(const std::vector<cluster::InitialMember>& initial, const std::string& local_name, const MemberTls& tls,
                                        const NameService& names, base::Logger& logger) {
  for (std::optional<Stopwatch> waited;;) {
    const auto found = wait_for_others(initial, local_name, tls, logger);
    if (!found) return fail(Errc::kInvalid, "cannot fetch cluster info from peer urls: " + describe(found.error()));
    auto matched = cluster::match_existing(initial, found->cluster, found->members, local_name);
    if (matched) return matched;
    if (!waited) waited.emplace();
    const bool is_late = waited->elapsed() >= kPatience;
    const bool is_last_try = is_late && found->members.size() >= initial.size();
    if (auto same = match_resolved(initial, *found, local_name, is_last_try ? patient(names, logger) : names)) return same;
    if (is_late)
      return fail(Errc::kInvalid, "error validating peerURLs: " + describe(matched.error()));
    std::this_thread::sleep_for(kUntilNextList);
  }
}

}  // namespace

Result<cluster::Bootstrap> find_cluster(const std::vector<cluster::InitialMember>& initial, const std::string& local_name, const MemberTls& tls,
                                        const NameService& names, base::Logger& logger) {
  TRY_ASSIGN(cluster::Bootstrap matched, match_others(initial, local_name, tls, names, logger));
  TRY(check_versions(matched, tls, logger));
  return matched;
}

std::vector<cluster::Member> ask_members(const std::vector<cluster::InitialMember>& initial, const std::string& local_name, const MemberTls& tls) {
  auto found = ask_others(initial, local_name, kBootstrapNs, tls, base::null_logger());
  return found ? std::move(found->members) : std::vector<cluster::Member>();
}

}  // namespace etcd::server
