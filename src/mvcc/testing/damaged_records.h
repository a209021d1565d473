// What a rotting disk and `bbolt surgery` do to the records of a db that no member has open.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include "base/check.h"
#include "base/testing/crash_fs.h"
#include "bolt/db.h"
#include "bolt/schema.h"
#include "bolt/testing/foreign_writer.h"
#include "mvcc/index_file.h"
#include "mvcc/revision_key.h"

namespace etcd::mvcc::testing {

inline const bolt::Options kDamagedDbOptions{.map_bytes = 256 << 20, .growth_bytes = 64 << 10};

// Flips a bit, from 0 to 63, in each copy of the revision under which a put is stored. `bytes` are
// a db file, or a part of one. Returns whether they had that record.
inline bool flip_revision(std::string& bytes, Revision revision, std::uint64_t bit) {
  constexpr char kFirstByteOfValue = '\n';
  const std::string sound =
      std::string(RevisionKey(RevisionPair{revision, 0}).view()) + kFirstByteOfValue;
  bool is_found = false;
  for (std::size_t at = bytes.find(sound); at != std::string::npos; at = bytes.find(sound, at)) {
    char& byte = bytes[at + 7 - bit / 8];
    byte = static_cast<char>(byte ^ (1 << bit % 8));
    is_found = true;
  }
  return is_found;
}

// The same in a file, which loses its page sums first, as if Go's etcd had written it.
inline bool flip_revision(base::CrashFs& disk, const std::string& path, Revision revision,
                          std::uint64_t bit) {
  std::string bytes = disk.contents(path);
  bolt::drop_sums(bytes);
  if (!flip_revision(bytes, revision, bit)) return false;
  disk.corrupt(path, 0, bytes);
  return true;
}

// Removes a put from the db, which still names its index file afterwards. Returns whether the db
// had that record.
inline bool lose_record(base::FileSystem& disk, const std::string& path, Revision revision) {
  const auto db = bolt::Db::open(disk, path, kDamagedDbOptions).value();
  const IndexFileId named = named_index_file(db->begin_read()).value();
  const RevisionKey key(RevisionPair{revision, 0});
  const auto stored = db->begin_read().bucket(bolt::schema::kKey).value();
  if (!stored || !stored->get(key.view()).value()) return false;
  bolt::WriteTx tx = db->begin_write().value();
  CHECK(tx.create_bucket_if_missing(bolt::schema::kKey).value()->erase(key.view()));
  CHECK(name_index_file(tx, named));
  CHECK(tx.commit());
  return true;
}

}  // namespace etcd::mvcc::testing
