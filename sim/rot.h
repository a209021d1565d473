// Rot: what a failing disk does to a member's db. The member may be down, or between two steps.
//
// Only pages that are in use and have a sum are hit, so the member is able to notice. The damage is
// harmless if the member gives the page up without reading it.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>

#include "base/rng.h"
#include "base/testing/crash_fs.h"
#include "bolt/read_tx.h"

namespace etcd::sim {

struct Rot {
  enum class Kind : std::uint8_t {
    kFlippedBit,
    kZeroedSector,
    kLostWrite,         // The page has its own id, and the contents of another page.
    kMisdirectedWrite,  // The page is a copy of another one.
    kUnreadableSector,  // The scrub's reads fail. The mapping is not affected.
  };
  enum class Target : std::uint8_t {
    kAnyPage,
    kLastLeaf,        // The next flush rewrites this leaf of records.
    kLeafBeforeLast,  // This leaf of records tends to lie at the end of the file.
  };

  Kind kind = Kind::kFlippedBit;
  Target target = Target::kAnyPage;
  // The cache keeps the sound bytes until a power loss, so only the scrub can notice before that.
  bool is_below_cache = false;
};

// Draws any kind, for any page.
Rot draw_rot(base::Rng& rng);
// Returns the offset of the page that was hit. Returns nothing, and changes nothing, if the db is
// missing, has no such page, or has a meta page that is not valid.
std::optional<std::uint64_t> rot_db(base::CrashFs& disk, const std::string& path, const Rot& rot,
                                    base::Rng& rng);
// Returns whether all pages in use match their sums, in the cache and on the disk below it.
bool is_db_sound(base::CrashFs& disk, const std::string& path);

// SoundRecords remembers the records of a db from before its damage.
class SoundRecords {
 public:
  // The db at `path` must be sound.
  SoundRecords(base::CrashFs& disk, const std::string& path);

  // Returns whether the db passes a record as sound that was not applied like that.
  bool is_contradicted_by(const bolt::ReadTx& db) const;
  // Returns whether the bytes of a snapshot have any damage, or such a record.
  bool is_contradicted_by(const std::string& snapshot) const;

 private:
  std::map<std::string, std::string, std::less<>> records_;
};

}  // namespace etcd::sim
