// Checks the invariants of plan.h for every combination of flags, disks and peers.
#include "member/start/plan.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <set>
#include <string>
#include <vector>

namespace etcd::member {
namespace {

using node::Fault;
using policy::RepairKind;

constexpr MemberId kOwnId{1};
constexpr ClusterId kOwnCluster{7};
constexpr std::int64_t kNow = 1'000'000;
constexpr std::uint64_t kProcess = 5;

std::vector<cluster::InitialMember> three_founders() {
  return {{"a", {"http://a"}}, {"b", {"http://b"}}, {"c", {"http://c"}}};
}

// Takes one choice after the other out of a number.
class Choices {
 public:
  explicit Choices(unsigned number) : rest_(number) {}
  unsigned of(unsigned count) { return std::exchange(rest_, rest_ / count) % count; }
  bool yes() { return of(2) == 1; }
  bool is_used_up() const { return rest_ == 0; }

 private:
  unsigned rest_;
};

template <typename Make>
auto all_of_kind(Make make) {
  std::vector<typename decltype(make(std::declval<Choices&>()))::value_type> all;
  for (unsigned number = 0;; ++number) {
    Choices choices(number);
    auto made = make(choices);
    if (!choices.is_used_up()) return all;
    if (made) all.push_back(std::move(*made));
  }
}

// Returns nothing for flags that config::validate() or intent_of() rule out.
std::optional<Intent> make_intent(Choices& choose) {
  Intent intent;
  policy::RepairOptions& repair = intent.repair;
  const unsigned mode = choose.of(3);
  const unsigned restore = choose.of(3);
  const bool joins = choose.yes();
  const bool is_forced = choose.yes();
  intent.is_new = choose.yes();
  intent.may_bootstrap = choose.yes();
  intent.discovers = choose.yes();
  intent.is_self_restart = choose.yes();
  const unsigned archive = choose.of(3);
  intent.has_archive = archive > 0;
  intent.requires_empty_archive = archive == 2;
  intent.restores = restore > 0;
  intent.restores_newest = restore == 2;
  repair = {.is_enabled = mode > 0 && !is_forced, .peer_urls = {"http://a"}, .process = kProcess};
  repair.is_lossy = repair.is_enabled && mode == 2;
  if (joins && !is_forced) repair.join = {"http://b"};
  intent.node.start.data_folder = "/d";
  intent.node.start.name = "a";
  intent.node.start.force_new_cluster = is_forced && !intent.is_self_restart;
  if (!intent.discovers) intent.node.start.initial_cluster = three_founders();
  intent.source_of_data = intent.restores ? "--restore-from" : joins ? "--join" : "";
  if (!joins && (intent.restores || intent.requires_empty_archive)) return std::nullopt;
  if (intent.restores && intent.discovers) return std::nullopt;
  if (!intent.has_archive && (repair.is_lossy || intent.restores_newest)) return std::nullopt;
  return intent;
}

policy::RepairNote make_note(unsigned kind) {
  const std::vector<std::pair<RepairKind, Fault>> pending = {
      {RepairKind::kNewDb, {Fault::Kind::kDamagedDb, node::Finder::kScrub, "a bad page"}},
      {RepairKind::kNewDb, {Fault::Kind::kDifferentState, node::Finder::kDigest, "a fence"}},
      {RepairKind::kNewMember, {Fault::Kind::kDamagedLog, node::Finder::kStart, "a bad record"}},
      {RepairKind::kNewMember, {Fault::Kind::kDamagedLog, node::Finder::kRemoved, ""}},
      {RepairKind::kNewMember, {Fault::Kind::kDamagedLog, node::Finder::kConsent, ""}}};
  policy::RepairNote note;
  note.take_ids({kOwnId, kOwnCluster});
  if (kind < pending.size()) note.begin(pending[kind].first, pending[kind].second, kNow);
  return note;
}

std::optional<Disk> make_disk(Choices& choose) {
  Disk disk{.now_s = kNow};
  datadir::Contents& contents = disk.contents;
  contents.restore = static_cast<datadir::UnfinishedRestore>(choose.of(4));
  const unsigned files = choose.of(5);
  const unsigned note = choose.of(7);
  const unsigned fault = choose.of(3);
  const unsigned repair = choose.of(4);
  disk.has_order = choose.yes();
  contents.has_data = files > 0;
  contents.has_state_without_wal = files == 2;
  contents.has_wal = files >= 3;
  contents.has_only_wal = files == 4;
  if (contents.has_wal) contents.ids = {kOwnId, kOwnCluster};
  contents.has_note = note < 6;
  if (contents.has_note) disk.note = make_note(note);
  if (fault > 0)
    disk.fault = {fault == 1 ? Fault::Kind::kDamagedDb : Fault::Kind::kDamagedLog,
                  node::Finder::kStart, ""};
  if (repair > 0) disk.repair = {disk.note, repair == 2};
  if (repair == 3) disk.repair->containment = datadir::Containment::kRefuted;
  if (disk.repair && (!disk.note.pending || disk.note.has_fence() || disk.fault)) return {};
  if ((disk.has_order && !disk.repair) || (disk.fault && !contents.has_wal)) return {};
  return disk;
}

// The peers are empty, down or silent; or they list this member as new, as used, or not at all.
std::optional<Peers> make_peers(Choices& choose) {
  Peers peers;
  const unsigned kind = choose.of(11);
  peers.is_alone = kind == 10;
  const std::vector<std::optional<ArchiveFacts>> archives = {
      std::nullopt, ArchiveFacts{.failure = "down"}, ArchiveFacts{.is_empty = true}, ArchiveFacts(),
      ArchiveFacts{.own_data = "own", .later_writes = "later"}};
  const unsigned archive = choose.of(5);
  peers.archive = archives[archive];
  if (archive > 2 && kind >= 4 && kind <= 8) return std::nullopt;  // This saves time.
  if (choose.yes()) peers.first_members = three_founders();
  const bool restores = choose.yes();
  if (restores && kind != 0) return std::nullopt;
  if (kind == 9) return peers;
  std::vector<cluster::Member> members = {{MemberId(2), "b", {"http://b"}, {"http://b:1"}},
                                          {MemberId(3), "c", {"http://c"}, {"http://c:1"}}};
  if (kind % 3 == 0) members.push_back({kOwnId, "a", {"http://a"}, {"http://a:1"}});
  if (kind % 3 == 1) members.push_back({MemberId(9), "", {"http://a"}});
  const node::MemberState empty{.condition = node::Condition::kEmpty, .process = kProcess};
  peers.probes = {{.url = "http://a", .has_answered = true, .state = empty}};
  for (const char* url : {"http://b", "http://c"}) {
    if (peers.is_alone) break;
    node::PeerProbe probe{
        .url = url, .has_answered = kind != 1 && kind != 2, .is_refused = kind == 1};
    if (kind == 0) probe.state = {.condition = node::Condition::kEmpty, .awaits_restore = restores};
    if (kind >= 3) {
      probe.cluster = kOwnCluster;
      probe.members = members;
      probe.is_current = kind >= 6;
      probe.version = cluster::minor_of(cluster::kServerVersion);
    }
    peers.probes->push_back(std::move(probe));
  }
  return peers;
}

template <typename... Kinds>
bool is(const Step& step) {
  return (std::holds_alternative<Kinds>(step) || ...);
}

// Each of the three returns the broken rule, or null.
const char* check_restores(const Intent& intent, const Disk& disk, const Step& step) {
  if (intent.restores && is<step::Bootstrap>(step)) return "bootstraps in spite of --restore-from";
  if (intent.restores && !intent.restores_newest && is<step::RestoreNewest>(step))
    return "restores another state than the requested one";
  if (is<step::RestoreAsRequested>(step) && (!intent.restores || disk.contents.has_data))
    return "restores unasked, or over data";
  if (is<step::RestoreNewest>(step) && !intent.repair.is_lossy)
    return "restores without --repair=lossy";
  const bool is_marked = disk.contents.restore != datadir::UnfinishedRestore::kNone;
  if (is_marked && !is<step::FinishRestore, step::Refuse>(step)) return "ignores the marker";
  if (intent.restores && !intent.restores_newest && is<step::FinishRestore>(step) &&
      disk.contents.restore == datadir::UnfinishedRestore::kOfRepair)
    return "finishes a restore of another state than the requested one";
  if (intent.restores && disk.contents.has_only_wal && !is_marked && !is<step::Refuse>(step))
    return "replays an old WAL in spite of --restore-from";
  return nullptr;
}

// Without --join, a db that cannot be read may be that of an interrupted first start. recover()
// tells the two apart.
const char* check_bootstraps(const Intent& intent, const Disk& disk, const Peers& peers,
                             const Step& step) {
  const datadir::Contents& contents = disk.contents;
  if (is<step::Open>(step) && (!contents.has_wal || disk.fault)) return "opens what it cannot";
  if (!is<step::Bootstrap, step::RestoreAsRequested>(step)) return nullptr;
  if (intent.is_self_restart) return "begins a cluster after a self-restart";
  if (contents.has_wal || contents.has_state_without_wal || disk.repair)
    return "begins a cluster though it has had data";
  if (intent.has_archive) {
    if (!peers.archive || !peers.archive->failure.empty()) return "has not read the archive";
    if (!peers.archive->own_data.empty()) return "ignores the later writes in the archive";
    if (is<step::Bootstrap>(step) && intent.requires_empty_archive && !peers.archive->is_empty)
      return "bootstraps beside an archive";
  }
  if (intent.node.start.force_new_cluster && !intent.source_of_data.empty())
    return "is forced to begin an empty cluster";
  if (intent.repair.join.empty()) return nullptr;
  const auto awaits = [](const auto& probe) { return probe.state && probe.state->awaits_restore; };
  if (!intent.restores && peers.probes && std::ranges::any_of(*peers.probes, awaits))
    return "bootstraps beside a member with --restore-from";
  if (contents.has_data || contents.has_note) return "begins a cluster beside old files";
  const auto is_empty = [](const node::PeerProbe& probe) { return probe.state.has_value(); };
  if (!peers.is_alone && !(peers.probes && std::ranges::all_of(*peers.probes, is_empty)))
    return "begins a cluster though another may exist";
  return nullptr;
}

const char* check_files(const Intent& intent, const Disk& disk, const Peers& peers,
                        const Step& step) {
  const policy::RepairOptions& options = intent.repair;
  if (const auto* const begin = std::get_if<step::BeginRepair>(&step)) {
    if (begin->note.has_consent()) return disk.note.has_consent() ? nullptr : "makes up a consent";
    if (!options.is_enabled) return "repairs though repairs are off";
    if (disk.note.has_fence() && disk.contents.has_data) return "repairs a fenced member";
    const bool has_reason = disk.fault || disk.note.pending || !disk.contents.has_wal;
    return has_reason ? nullptr : "repairs without a fault";
  }
  if (!is<step::Join, step::Remove, step::AddLearner, step::RestoreNewest>(step)) return nullptr;
  if (!disk.repair) {
    const bool has_sound_files = disk.contents.has_wal || disk.contents.has_state_without_wal;
    return has_sound_files ? "gives up its files outside of a repair" : nullptr;
  }
  if (disk.repair->containment == datadir::Containment::kRefuted && !disk.note.has_consent())
    return "gives up a db that the cluster lacks";
  if (is<step::RestoreNewest>(step)) return peers.is_alone ? nullptr : "restores beside others";
  if (disk.repair->has_unproven_db) return "gives up a sound db without asking";
  if (std::ranges::none_of(*peers.probes, &node::PeerProbe::is_current))
    return "gives up its files without a quorum";
  const auto* const join = std::get_if<step::Join>(&step);
  return join != nullptr && join->cluster.local_id == kOwnId ? "reuses its id" : nullptr;
}

// Each case takes a share of the intents, because all of them take minutes under the sanitizers.
constexpr std::size_t kShares = 7;
class PlanStart : public ::testing::TestWithParam<std::size_t> {};
INSTANTIATE_TEST_SUITE_P(Share, PlanStart, ::testing::Range<std::size_t>(0, kShares));

TEST_P(PlanStart, KeepsItsInvariantsForAllFacts) {
  const auto intents = all_of_kind(make_intent);
  const auto disks = all_of_kind(make_disk);
  const auto all_peers = all_of_kind(make_peers);
  std::set<std::size_t> planned;
  for (std::size_t i = GetParam(); i < intents.size(); i += kShares) {
    for (std::size_t d = 0; d < disks.size(); ++d) {
      for (std::size_t p = 0; p < all_peers.size(); ++p) {
        const Step step = plan_start(intents[i], disks[d], all_peers[p]);
        planned.insert(step.index());
        const char* broken = check_restores(intents[i], disks[d], step);
        if (broken == nullptr) broken = check_bootstraps(intents[i], disks[d], all_peers[p], step);
        if (broken == nullptr) broken = check_files(intents[i], disks[d], all_peers[p], step);
        if (broken != nullptr)
          FAIL() << broken << ": intent " << i << ", disk " << d << ", peers " << p;
        // These steps are decided before the peers are looked at.
        if (is<step::Open, step::BeginRepair, step::FinishRestore, step::FetchDb>(step) ||
            disks[d].contents.restore != datadir::UnfinishedRestore::kNone)
          break;
      }
    }
  }
  EXPECT_EQ(planned.size(), std::variant_size_v<Step>);
}

}  // namespace
}  // namespace etcd::member
