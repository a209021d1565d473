// The scene in which an accident begins a second history under the ids of the first. Members with
// the data of the first history must keep it until a person consents.
#include <algorithm>
#include <map>
#include <memory>
#include <span>
#include <string>
#include <utility>

#include "base/wire.h"
#include "datadir/kept_files.h"
#include "node/containment.h"
#include "restore/restore.h"
#include "sim/proposal.h"
#include "sim/world.h"

namespace etcd::sim {

namespace {

constexpr std::int64_t kHistoryStepLimitNs = 20 * kSecond;
constexpr std::uint64_t kRestoreBump = 1'000'000;

std::string key_of(const std::string& history, int number) {
  return history + "/" + std::to_string(number);
}

bool has_first_history(const mvcc::ReadView& view, int keys) {
  for (int number = 0; number < keys; ++number) {
    if (!view.index().find(key_of("first", number), view.revision())) return false;
  }
  return true;
}

bool db_has_first_history(Member& member, const std::string& path, int keys) {
  base::CrashFs copy;  // A repair may have the file open.
  if (!member.disk().exists(path)) return false;
  (void)(*copy.open("/db", base::OpenMode::kCreateNew))->pwrite(0, member.disk().contents(path));
  const auto db = node::SoundDb::open(copy, "/db", {.map_bytes = std::uint64_t{256} << 20});
  return db && has_first_history(db->machine->store().state(), keys);
}

bool holds_first_history(Member& member, int keys) {
  if (!member.is_up()) return db_has_first_history(member, "/data/member/snap/db", keys);
  return has_first_history(*member.node().view(), keys);
}

bool has_kept_first_history(Member& member, int keys) {
  return std::ranges::any_of(
      datadir::KeptFiles(member.disk(), datadir::Paths("/data")).kept_for_good(),
      [&](const std::string& set) { return db_has_first_history(member, set + "/snap/db", keys); });
}

// The restore has the usual flags, so the member gets the ids that it had.
Status restore_db_of(Member& member, const DiskImage& backup, std::uint64_t revision_bump) {
  member.replace_disk({{"/backup", backup.at("/data/member/snap/db")}});
  TRY_ASSIGN(const auto cluster, cluster::bootstrap(member.founders(), kToken, member.name()));
  return restore::restore(member.disk(), cluster,
                          {.snapshot = "/backup",
                           .check_digest = false,
                           .data_folder = "/data",
                           .revision_bump = revision_bump},
                          base::null_logger(), [](auto, auto) { return Status(); });
}

}  // namespace

// No key is ever deleted or overwritten. Returns false if a write is not acknowledged.
bool World::write_keys(const std::string& history, int first, int end) {
  for (int number = first; number < end; ++number) {
    if (!wait_until([this] { return leader() != nullptr; }, kHistoryStepLimitNs / 4)) return false;
    std::string put;
    base::WireWriter(put).bytes_if(1, key_of(history, number));
    const auto outcome = std::make_shared<std::optional<Status>>();
    propose(around_, *leader(), {node::RequestKind::kPut, std::move(put)},
            [outcome](const Status& written) { *outcome = written; });
    if (!wait_until([&] { return outcome->has_value(); }, kHistoryStepLimitNs) || !**outcome)
      return false;
  }
  if (Member* const leading = leader(); leading != nullptr && rng_.one_in(3))
    compact_to(*leading, leading->node().view()->revision());
  return true;
}

// Each member's db has all that the cluster has written. The members stay down.
std::vector<DiskImage> World::stop_and_copy_disks() {
  come_to_rest();
  std::vector<DiskImage> images;
  for (const auto& member : members_) {
    member->end(false);
    images.push_back(member->copy_disk());
  }
  return images;
}

// Returns how many members, counted from the first, make the second history.
std::size_t World::begin_second_history(const std::vector<DiskImage>& early) {
  const bool starts_empty =
      profile_.accident == Accident::kEmptyStart || profile_.accident == Accident::kRestore;
  // With --join, empty members wait until all founders have said that they are empty.
  const bool are_all_hit = (starts_empty && profile_.joins) || rng_.one_in(3);
  std::size_t count = are_all_hit ? members_.size() : members_.size() / 2 + 1;
  if (profile_.accident == Accident::kForcedMember) count = 1;
  for (std::size_t i = 0; i < count; ++i)
    members_[i]->replace_disk(starts_empty ? DiskImage() : early[i]);
  profile_.accident == Accident::kForcedMember ? members_[0]->start_alone() : start_pods(count);
  for (const auto& member : std::span(members_).first(count)) member->expect_difference();
  (void)write_keys("second", 0, static_cast<int>(rng_.below(rng_.one_in(2) ? 10 : 150)));
  return count;
}

void World::play_second_history() {
  const int early_keys = static_cast<int>(1 + rng_.below(40));
  const int keys = early_keys + static_cast<int>(1 + rng_.below(40));
  wait_for_voters(members_.size());
  if (!write_keys("first", 0, early_keys)) return;
  const std::vector<DiskImage> early = stop_and_copy_disks();
  start_all();
  if (!write_keys("first", early_keys, keys)) return;
  const std::vector<DiskImage> late = stop_and_copy_disks();
  if (violation_) return;

  const std::size_t hit = begin_second_history(early);
  const std::size_t first_keeper = hit < members_.size() ? hit : rng_.below(members_.size());
  const auto keepers = std::span(members_).subspan(first_keeper);
  int written = 1000;
  const auto keep_writing = [&](int rounds) {
    for (int round = 0; round < rounds; ++round, written += 3) {
      (void)write_keys("second", written, written + 3);
      pass(static_cast<std::int64_t>(rng_.below(kSecond)));
      if (Member* const any = any_up(); any != nullptr && rng_.one_in(10))
        end_for_a_while(*any, rng_.one_in(2));
    }
  };
  const std::uint64_t bump = rng_.one_in(2) ? kRestoreBump : 0;
  for (const auto& keeper : keepers) {
    if (keeper->is_up() || keeper->is_repairing()) keeper->end(false);
    keeper->replace_disk(late[static_cast<std::size_t>(keeper->number()) - 1]);
    if (profile_.accident == Accident::kRestore && !restore_db_of(*keeper, late.front(), bump))
      return violate(keeper.get(), "cannot be restored");
    keeper->expect_difference();
    keeper->start();
    keep_writing(static_cast<int>(rng_.below(4)));
  }
  keep_writing(5);
  pass(kHistoryStepLimitNs);
  for (const auto& keeper : keepers) {
    if (!violation_ && !holds_first_history(*keeper, keys))
      return violate(keeper.get(), "has given up sound data on the word of other members");
  }
  const bool has_forced_member = profile_.accident == Accident::kForcedMember;
  has_forced_member ? stop_forced_member(keys) : choose_second_history(first_keeper, keys);
  ++scenes_played_;
}

void World::stop_forced_member(int keys) {
  members_[0]->set_scaled_down(true);
  const auto serves_first_history = [&] {
    return write_keys("later", 0, 1) && leader() != nullptr && holds_first_history(*leader(), keys);
  };
  if (!wait_until(serves_first_history, 3 * kHistoryStepLimitNs))
    violate(nullptr, "the majority does not serve its data, though the forced member is stopped");
}

// The operator decides for the second history, if that still has a sound quorum.
void World::choose_second_history(std::size_t first_keeper, int keys) {
  const auto second = std::span(members_).first(first_keeper);
  const auto is_sound = [&](const auto& member) {
    return member->is_up() && !member->node().integrity().fault() &&
           !holds_first_history(*member, keys);
  };
  const auto leads = [&](const auto& member) { return member.get() == leader(); };
  if (second.size() <= members_.size() / 2 || !std::ranges::all_of(second, is_sound) ||
      std::ranges::none_of(second, leads))
    return;
  const auto keepers = std::span(members_).subspan(first_keeper);
  for (const auto& keeper : keepers) keeper->give_consent();
  const auto has_rejoined = [&](const auto& keeper) {
    if (!keeper->is_up()) return false;
    const auto view = keeper->node().cluster();
    const cluster::Member* const self = view->find(keeper->id());
    return self != nullptr && !self->is_learner && is_sound(keeper);
  };
  if (!wait_until([&] { return std::ranges::all_of(keepers, has_rejoined); },
                  6 * kHistoryStepLimitNs))
    return violate(nullptr, "a member does not rejoin after the operator's consent");
  for (const auto& keeper : keepers) {
    if (!has_kept_first_history(*keeper, keys)) violate(keeper.get(), "has deleted sound files");
  }
}

}  // namespace etcd::sim
