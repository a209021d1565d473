#include "bolt/all_sums.h"

#include <cstdint>
#include <limits>

namespace etcd::bolt {

// A transaction ends after some hundred branches, which bounds its memory.
Status add_all_sums(Db& db) {
  TRY(db.load_freelist());
  if (db.unsummed_bytes() == 0) return {};
  SinkPlace place;
  do {
    TRY_ASSIGN(WriteTx tx, db.begin_write());
    TRY(tx.add_sums(std::numeric_limits<std::uint64_t>::max(), place));
    TRY(tx.commit());
  } while (!place.bucket.empty());
  return {};
}

}  // namespace etcd::bolt
