// Scenes about the room in a db: an alarm of a member that lags, and a file that shrinks under the
// readers of snapshots.
#include <algorithm>
#include <deque>
#include <memory>

#include "bolt/snapshot_reader.h"
#include "sim/world.h"

namespace etcd::sim {

namespace {

constexpr std::int64_t kSpaceLimitNs = 5 * kSecond;

bool has_own_alarm(Member& member) {
  const cluster::Alarm own{member.id(), cluster::AlarmType::kNoSpace};
  bool has_it = false;
  member.run(
      [&](node::LocalNode& node) { has_it = std::ranges::count(node.cluster()->alarms, own) > 0; });
  return has_it;
}

// Whether the member's db file has every page that the reader will send.
bool is_in_file(const bolt::SnapshotReader& reader, Member& member) {
  const auto file_bytes = member.disk().file_size("/data/member/snap/db");
  return file_bytes && reader.total_bytes() <= *file_bytes;
}

}  // namespace

// The first and the third member have small quotas. Both fill up, but only one of them can carry
// out the compaction that follows, since the other's disk hangs.
void World::one_db_stays_full() {
  Member& first = *members_[0];
  Member& third = *members_[2];
  wait_until([&] { return first.has_no_space(); }, kSpaceLimitNs);
  pass(kSecond / 2);
  const bool are_both_full = has_own_alarm(first) && has_own_alarm(third);
  const bool third_leads = leader() == &third;
  Member& stuck = third_leads ? first : third;
  Member& moving = third_leads ? third : first;
  if (are_both_full) stuck.hang_disk(kSpaceLimitNs);
  compact_to(moving, Revision(history_.newest_revision()));
  const bool has_room = wait_until([&] { return !has_own_alarm(moving); }, kSpaceLimitNs);
  pass(kSecond / 2);
  stuck.heal();
  wait_until([&] { return !moving.has_no_space(); }, kSpaceLimitNs);
  scenes_played_ += are_both_full && has_room ? 1 : 0;
}

// Clients begin to read snapshots of the leader one after the other, and each takes a while. The
// history is compacted meanwhile, so the file can shrink.
void World::shrink_under_snapshots() {
  constexpr std::size_t kReaders = 4;
  constexpr int kSteps = 60;
  Member* const leading = wait_for_leader();
  if (leading == nullptr) return;
  pass(2 * kSecond);
  std::int64_t largest = 0, last = 0;
  const auto readers = std::make_shared<std::deque<bolt::SnapshotReader>>();
  const auto begin_reading = [weak = std::weak_ptr(readers)](const bolt::ReadTx& db) {
    if (const auto held = weak.lock()) held->emplace_back(db);
  };
  for (int step = 0; step < kSteps && !violation_ && leader() == leading; ++step) {
    compact_to(*leading, Revision(history_.newest_revision()));
    leading->run([&](node::LocalNode& node) {
      node.read_db(begin_reading);
      last = node.db_status().size;
    });
    largest = std::max(largest, last);
    pass(50 * kMillisecond);
    if (!std::ranges::all_of(*readers, [&](const auto& one) { return is_in_file(one, *leading); }))
      violate(leading, "has cut its db file under a snapshot that is being read");
    while (readers->size() > kReaders) readers->pop_front();
  }
  scenes_played_ += last < largest ? 1 : 0;
}

}  // namespace etcd::sim
