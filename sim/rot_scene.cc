// The scene in which a member's db rots.
#include <memory>
#include <string>

#include "sim/rot.h"
#include "sim/world.h"

namespace etcd::sim {

namespace {

constexpr const char* kRottingDb = "/data/member/snap/db";
constexpr int kRotLooks = 4;

// Returns nothing if the member refuses to send all of it.
std::optional<std::string> read_snapshot(node::SnapshotStream& stream) {
  std::string bytes;
  while (bytes.size() < stream.total_bytes()) {
    const Result<std::string> part = stream.read(64 << 10);
    if (!part) return std::nullopt;
    bytes += *part;
  }
  return bytes;
}

// A bit flips where a flush, or the move of pages after a compaction, is about to meet it.
Rot draw_rot_of_scene(const Profile& profile, base::Rng& rng) {
  if (profile.value_bytes >= 60'000) return {.target = Rot::Target::kLeafBeforeLast};
  return rng.one_in(4) ? Rot{.target = Rot::Target::kLastLeaf} : draw_rot(rng);
}

}  // namespace

void World::check_copies(Member& member, const std::shared_ptr<const SoundRecords>& sound) {
  member.run([&](node::LocalNode& node) {
    node.read_db([this, &member, sound](const bolt::ReadTx& db) {
      if (sound->is_contradicted_by(db))
        violate(&member, "has given a checksum to a damaged record");
    });
    node.snapshot([this, &member, sound](Result<std::unique_ptr<node::SnapshotStream>> stream) {
      const auto bytes = stream ? read_snapshot(**stream) : std::nullopt;
      if (bytes && sound->is_contradicted_by(*bytes)) violate(&member, "sends a damaged snapshot");
    });
  });
}

// The member notices, or gives the page up unread. The usual checks see that no client or watcher
// gets wrong data meanwhile, and that the archive holds what was applied.
void World::rotting_db() {
  pass(2 * kSecond);
  Member* const member = any_up();
  if (member == nullptr || hit_ != nullptr) return;
  const Rot rot = draw_rot_of_scene(profile_, rng_);
  const Revision before(history_.newest_revision());
  pass(600 * kMillisecond);
  if (rot.target == Rot::Target::kAnyPage && rng_.one_in(3)) member->stop();
  const auto sound = std::make_shared<const SoundRecords>(member->disk(), kRottingDb);
  if (!rot_db(member->disk(), kRottingDb, rot, rng_)) return;
  hit_ = member;
  member->expect_damaged_db();
  member->start();
  if (rot.target == Rot::Target::kLeafBeforeLast) compact_to(*member, before);
  for (int look = 0; look < kRotLooks; ++look) {
    check_copies(*member, sound);
    pass(300 * kMillisecond);
  }
  const auto has_noticed = [&] {
    return !member->is_up() || member->node().integrity().fault().has_value();
  };
  const auto is_settled = [&] { return has_noticed() || is_db_sound(member->disk(), kRottingDb); };
  for (int second = 0; second < 10 && !violation_ && !is_settled(); ++second) pass(kSecond);
  if (!is_settled()) return violate(member, "has not noticed that its db is damaged");
  // The next start meets the damage, unless the page has been given up since.
  if (member->is_up()) member->end(true);
  ++scenes_played_;
}

}  // namespace etcd::sim
