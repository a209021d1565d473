#include "utl/recover/copy.h"

#include <cstdint>

#include "apply/state_machine.h"
#include "bolt/compacted_copy.h"
#include "bolt/read_file.h"

namespace etcd::utl {

namespace {

constexpr std::uint64_t kSurvivorCopyStepBytes = 4 << 20;

// The recovery commits the whole log, so the copy takes the uncommitted entries, too.
Status add_later_entries(bolt::Db& copy, const wal::LogContents& log) {
  TRY_ASSIGN(const auto machine, apply::StateMachine::open(copy.begin_read(), {}));
  if (machine->applied() >= log.last_index()) return {};
  if (machine->applied() < log.begin.index)
    return fail(Errc::kInvalid, "the database ends before the WAL begins");
  for (const raft::Entry& entry : log.entries) TRY(machine->apply(entry, {}));
  const apply::Flush flush = machine->take_flush();
  TRY_ASSIGN(bolt::WriteTx tx, copy.begin_write());
  TRY(flush.write_to(tx));
  TRY(tx.commit());
  return {};
}

}  // namespace

Status copy_survivor_data(base::FileSystem& files, const datadir::Paths& member,
                          const wal::LogContents& log, const std::string& path,
                          const Progress& progress) {
  // An interrupted command may have left the file, even as a second name of a kept database.
  if (files.exists(path)) TRY(files.remove(path));
  const auto write_copy = [&](const bolt::ReadTx& db) -> Status {
    TRY_ASSIGN(const auto copy, bolt::CompactedCopy::start(files, path, db));
    for (bool is_copied = false; !is_copied;) {
      TRY(progress(0, 0));
      TRY_ASSIGN(is_copied, copy->step(kSurvivorCopyStepBytes));
    }
    return copy->finish();
  };
  TRY(bolt::read_file_in_use(files, member.db, write_copy));
  TRY_ASSIGN(const auto copy, bolt::Db::open_existing(files, path, {.growth_bytes = 64 << 10}));
  return add_later_entries(*copy, log);
}

}  // namespace etcd::utl
