// At a world's end: what would be restored from the archive is what the members hold.
#include <algorithm>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "apply/db_meta.h"
#include "archive/rebuild.h"
#include "archive/target.h"
#include "archive/testing/same_state.h"
#include "base/check.h"
#include "mvcc/key_value.h"
#include "mvcc/revision_key.h"
#include "sim/world.h"

namespace etcd::sim {

namespace {

constexpr std::int64_t kArchiveLimitNs = 120 * kSecond;
constexpr std::int64_t kStoredWithinNs = 3 * kSecond / 2;  // by a clock that drifts
// A writer notes the branch of a member that has stood in for it five seconds after it is back.
constexpr std::int64_t kNotedWithinNs = 7 * kSecond;

// The storage does not fail any more.
std::vector<archive::Chain> catalog_of(SharedArchive& store) {
  return archive::read_catalog(store.with_settings().list("").value());
}

Result<std::unique_ptr<bolt::Db>> restore_from(SharedArchive& store, base::CrashFs& disk,
                                               const archive::Source& source) {
  const archive::Progress go_on = [](std::uint64_t, std::uint64_t) { return Status(); };
  TRY(archive::rebuild({.store = store.with_settings(),
                        .files = disk,
                        .chain = *source.history,
                        .base = *source.base,
                        .goal = source.goal,
                        .accepts_less = source.target.accepts_less},
                       "/db", go_on));
  return bolt::Db::open_existing(disk, "/db", {.map_bytes = std::uint64_t{256} << 20});
}

// The revisions of the keys that exist. Compactions don't change them.
std::map<std::string, std::string> living_keys(const bolt::ReadTx& db) {
  std::map<std::string, std::string> living;
  for (const auto& [revision, value] : archive::testing::records_of(db, bolt::schema::kKey)) {
    const auto id = mvcc::parse_revision_key(revision);
    const auto kv = mvcc::decode_key_value(value);
    CHECK(id && kv, revision.size());
    living[std::string(kv->key)] = revision;
    if (id->tombstone) living.erase(std::string(kv->key));
  }
  return living;
}

// Whether the member has stored all that it has applied.
bool has_stored_all(Member& member) {
  bool is_stored = false;
  member.run([&](node::LocalNode& node) {
    const auto writing = member.archivist()->writing();
    is_stored = writing && writing->base && writing->stored.index >= node.machine().applied();
  });
  return is_stored;
}

// A member without --archive-to neither hears of writers nor keeps its list of them current. If no
// member can vouch for a branch with a base, it may be a clone's, and the operator must choose.
bool has_unproven_branch(const std::vector<archive::Chain>& catalog,
                         const std::vector<archive::KnownWriter>& known) {
  return std::ranges::any_of(catalog, [&](const archive::Chain& chain) {
    const auto vouches = [&](const archive::KnownWriter& writer) {
      return writer.id == archive::writer_of(chain.id) &&
             (writer.is_live || archive::end_of(chain).index <= writer.index);
    };
    return archive::first_base(chain) != nullptr && std::ranges::none_of(known, vouches);
  });
}

}  // namespace

// Of the voters that have all that the archive needs, the leader or else the one with the lowest
// id. Returns nullptr if there is none.
Member* World::promised_writer() {
  const Member* const leading = leader();
  const auto rank = [&](const Member* member) {
    return std::pair(member != leading, member->id());
  };
  Member* first = nullptr;
  for (const auto& member : members_) {
    const auto settings = archive_.settings_of(member->number());
    if (!member->is_up() || !settings || settings->has_key != archive_.is_encrypted()) continue;
    if (std::ranges::count(status_of(*member).conf_state.voters, member->id()) == 0) continue;
    if (first == nullptr || rank(member.get()) < rank(first)) first = member.get();
  }
  return first;
}

// Returns the promised writer, once it has stored everything and no other member writes.
Member* World::wait_for_archive() {
  if (promised_writer() == nullptr) archive_.give_all_the_same_settings();
  Member* writer = nullptr;
  const auto is_other_writer = [&](const auto& member) {
    return member.get() != writer && member->is_up() && member->archivist()->writing();
  };
  const auto is_stored = [&] {
    writer = promised_writer();
    return writer != nullptr && has_stored_all(*writer) &&
           std::ranges::none_of(members_, is_other_writer);
  };
  return wait_until(is_stored, kArchiveLimitNs) ? writer : nullptr;
}

// Members have things of their own to say in the log: they may do so while this looks.
void World::check_archive() {
  bool has_waited_for_note = false;
  for (int attempt = 0; attempt < 10 && !violation_; ++attempt) {
    Member* writer = wait_for_archive();
    if (writer == nullptr)
      return violate(nullptr, "the archive lags or has the wrong writer, though nothing is wrong");
    archive::Target target;
    if (archive_.has_lacked_proof()) target.history = writer->archivist()->writing()->chain.history;
    const auto catalog = catalog_of(archive_);
    const auto newest = archive::find_target(archive_.with_settings(), catalog, target);
    if (!newest && !std::exchange(has_waited_for_note, true)) {
      pass(kNotedWithinNs);
      continue;
    }
    if (!newest && archive_.was_unknown_to_a_member() &&
        has_unproven_branch(catalog, writer->archivist()->known_writers()))
      target.history = writer->archivist()->writing()->chain.id;
    const auto db = std::make_shared<std::optional<bolt::ReadTx>>();
    writer->run([&](node::LocalNode& node) {
      node.read_db([db](const bolt::ReadTx& read) { *db = read; });
    });
    wait_until([&] { return db->has_value(); }, kArchiveLimitNs);
    pass(kStoredWithinNs);
    if (violation_ || !*db || check_restored(**db, target)) return;
  }
}

// From each copy of the db on, the log leads to the same state. False if the archive has gone on
// meanwhile.
bool World::check_restored(const bolt::ReadTx& member, const archive::Target& target) {
  const auto catalog = catalog_of(archive_);
  const auto newest = archive::find_target(archive_.with_settings(), catalog, target);
  if (!newest)
    return violate(nullptr, "can't find the newest state: " + describe(newest.error())), true;
  const std::vector<archive::Stretch> stretches = archive::stretches_of(*newest->history);
  for (const archive::Stretch& stretch : stretches) {
    if (stretch.next == archive::Stretch::Next::kMissingFiles)
      return violate(nullptr, "files are missing after " + describe_state(stretch.end)), true;
  }
  for (const archive::Base& base : newest->history->bases) {
    if (!base.is_complete || base.index < stretches.back().first->index) continue;
    if (base.lock != archive::Lock::kNone) continue;  // It is from before the encryption.
    if (!check_restored_from(member, {.history = newest->history, .base = &base})) return false;
    if (violation_) return true;
  }
  check_leases(mvcc::newest_revision(member).value(), target);
  ++restored_;
  return true;
}

bool World::check_restored_from(const bolt::ReadTx& member, const archive::Source& source) {
  base::CrashFs disk;
  const auto restored = restore_from(archive_, disk, source);
  if (!restored) return violate(nullptr, "can't restore: " + describe(restored.error())), true;
  const bolt::ReadTx read = (*restored)->begin_read();
  const LogIndex wanted = apply::read_db_meta(member)->index;
  const LogIndex found = apply::read_db_meta(read)->index;
  if (found < wanted)
    return violate(nullptr, "the archive lacks what was applied a second before"), true;
  if (found > wanted) return false;
  if (const auto other = archive::testing::difference(member, read))
    violate(nullptr, "a restored db differs from the members' in " + *other);
  if (living_keys(read) != living_keys(member))
    violate(nullptr, "a restored db has other keys than the members");
  return true;
}

// Of some state in the past.
void World::check_leases(Revision newest, archive::Target target) {
  const auto back = static_cast<std::int64_t>(rng_.below(50));
  target.revision = Revision(std::max(newest.value - back, std::int64_t{1}));
  target.accepts_less = true;
  base::CrashFs disk;
  const auto catalog = catalog_of(archive_);
  const auto source = archive::find_target(archive_.with_settings(), catalog, target);
  const bool is_too_old = !source && source.error().code == Errc::kNotExist;
  if (is_too_old) return;
  if (!source) return violate(nullptr, "can't find a revision: " + describe(source.error()));
  if (source->base->lock != archive::Lock::kNone) return;  // It is from before the encryption.
  const auto restored = restore_from(archive_, disk, *source);
  if (!restored) return violate(nullptr, "can't restore: " + describe(restored.error()));
  if (const auto key = archive::testing::key_without_lease((*restored)->begin_read()))
    violate(nullptr, "the restored key " + *key + " has lost its lease");
}

}  // namespace etcd::sim
