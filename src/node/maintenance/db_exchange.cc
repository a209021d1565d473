#include "node/maintenance/db_exchange.h"

#include "bolt/compacted_copy.h"
#include "datadir/replace_db.h"

namespace etcd::node {

Result<std::unique_ptr<bolt::Db>> exchange_for_copy(const DbPlace& place, const bolt::Db& db, const std::function<Status(const std::string& path)>& copy) {
  const std::string path = apply::db_path(place.snap_folder);
  const std::string copy_path = apply::unfinished_copy_path(place.snap_folder);
  const auto exchange = [&]() -> Result<std::unique_ptr<bolt::Db>> {
    TRY(copy(copy_path));
    TRY_ASSIGN(auto copied, bolt::open_copy(place.files, copy_path, place.options, db.begin_read()));
    TRY_ASSIGN(const datadir::Permit permit,
               datadir::judge_replacement(datadir::Cause::kDefragmentation,
                                          datadir::Containment::kProven));
    TRY(datadir::replace_db(place.files, permit, {.db = path, .new_db = copy_path}));
    return copied;
  };
  auto exchanged = exchange();
  if (exchanged) return exchanged;
  // Most often for want of space, which the copy must not keep.
  if (Status removed = place.files.remove(copy_path); !removed) place.logger.warn("failed to remove a temporary file", {base::LogField(removed.error())});
  return exchanged;
}

apply::ReplaceDb exchange_for_snapshot(datadir::Permit permit) {
  return [permit](base::FileSystem& files, const std::string& received) {
    return datadir::replace_db(
        files, permit, {.db = apply::db_path(base::parent_path(received)), .new_db = received});
  };
}

}  // namespace etcd::node
