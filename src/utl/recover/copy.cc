#include "utl/recover/copy.h"

#include <cstdint>

#include "bolt/compacted_copy.h"
#include "bolt/read_file.h"
#include "datadir/stored_state.h"

namespace etcd::utl {

Status copy_survivor_data(base::FileSystem& files, const datadir::Paths& member,
                          const wal::LogContents& log, const std::string& path,
                          const Progress& progress) {
  constexpr std::uint64_t kStepBytes = 4 << 20;
  // An interrupted command may have left the file, even as a second name of a kept database.
  if (files.exists(path)) TRY(files.remove(path));
  const auto write_copy = [&](const bolt::ReadTx& db) -> Status {
    TRY_ASSIGN(const auto copy, bolt::CompactedCopy::start(files, path, db));
    for (bool is_copied = false; !is_copied;) {
      TRY(progress(0, 0));
      TRY_ASSIGN(is_copied, copy->step(kStepBytes));
    }
    return copy->finish();
  };
  TRY(bolt::read_file_in_use(files, member.db, write_copy));
  TRY_ASSIGN(const auto copy, bolt::Db::open_existing(files, path, {.growth_bytes = 64 << 10}));
  TRY_ASSIGN(auto state, datadir::StoredState::open(copy->begin_read()));
  TRY(state.take_wal(log, datadir::read_v2_store(files, member.snap, log.snapshot)));
  // The recovery commits the whole log, so the copy takes the uncommitted entries, too.
  return state.replay(datadir::StoredState::Until::kEnd, copy.get());
}

}  // namespace etcd::utl
