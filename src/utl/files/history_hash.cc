#include "utl/files/history_hash.h"

#include <memory>

#include "mvcc/store.h"

namespace etcd::utl {

Result<mvcc::HashKv> history_hash(const bolt::ReadTx& db, Revision revision,
                                  const Progress& progress) {
  constexpr std::size_t kRecordsPerStep = 10'000;
  mvcc::ViewPublisher publisher;
  TRY_ASSIGN(const std::unique_ptr<mvcc::Store> store, mvcc::Store::open(publisher, db, {}));
  store->publish();
  TRY_ASSIGN(mvcc::KeySpaceHash hash, mvcc::KeySpaceHash::begin(publisher.acquire(), revision));
  for (bool is_done = false; !is_done;) {
    TRY(progress(0, 0));
    TRY_ASSIGN(is_done, hash.step(kRecordsPerStep));
  }
  return hash.result();
}

}  // namespace etcd::utl
