// Scenes with damaged records: in a db that a leader sends, and in one under its index file.
#include "apply/snapshot.h"
#include "mvcc/testing/damaged_records.h"
#include "node/index_files.h"
#include "sim/world.h"

namespace etcd::sim {

namespace {

constexpr const char* kDamagedFolder = "/data/member/snap";

// Returns the revision of the index file that the db of a stopped member names, or 0.
Revision revision_of_index_file(Member& member) {
  const auto db = bolt::Db::open(member.disk(), apply::db_path(kDamagedFolder),
                                 mvcc::testing::kDamagedDbOptions);
  const node::FoundIndex found =
      node::find_index_file(member.disk(), kDamagedFolder, db.value()->begin_read());
  return found.reader ? found.reader->revision() : Revision(0);
}

}  // namespace

// The follower must refuse that db and keep its own. The next snapshot is sound.
void World::damaged_snapshot() {
  const std::uint64_t damaged = network_.snapshots_damaged();
  network_.damage_next_snapshot(Revision(history_.newest_revision()));
  Member* const behind = leave_behind();
  if (behind == nullptr || !wait_for_catching_up(*behind)) return;
  if (network_.snapshots_damaged() > damaged) ++scenes_played_;
}

// A bit flips, or a tool removes a record, while a member is stopped. Its start reads neither.
void World::damage_under_index_file() {
  pass(2 * kSecond);
  Member* const member = any_up();
  if (member == nullptr || hit_ != nullptr) return;
  member->stop();
  const std::int64_t saved = revision_of_index_file(*member).value;
  if (saved < 3) return;
  const Revision hit(2 +
                     static_cast<std::int64_t>(rng_.below(static_cast<std::uint64_t>(saved - 2))));
  const std::string db = apply::db_path(kDamagedFolder);
  const bool is_damaged =
      rng_.one_in(2) ? mvcc::testing::flip_revision(member->disk(), db, hit, rng_.below(64))
                     : mvcc::testing::lose_record(member->disk(), db, hit);
  if (!is_damaged) return;
  hit_ = member;
  member->expect_damaged_db();
  member->start();
  const bool has_started = member->is_up();
  if (!wait_until([&] { return !member->is_up(); }, kSecond)) {
    return violate(member, "serves a damaged db that its index file hides");
  }
  if (!has_started) return;
  if (revision_of_index_file(*member) != Revision(0)) {
    return violate(member, "keeps an index file that does not fit its db");
  }
  ++scenes_played_;
}

}  // namespace etcd::sim
