#include "bolt/commit.h"

#include <algorithm>
#include <array>
#include <optional>
#include <string>
#include <utility>

#include "base/failpoint.h"
#include "base/file.h"
#include "base/plant.h"
#include "bolt/bucket_state.h"
#include "bolt/commit_timer.h"
#include "bolt/stored_freelist.h"

namespace etcd::bolt {

namespace {

// The size to give a file that must hold `needed` bytes: in steps, so that the file system hands out large pieces and
// the size seldom changes, but a small file stays small.
std::uint64_t grown_size(std::uint64_t needed, std::uint64_t current, std::uint64_t step) {
  if (needed >= step) return (needed + step - 1) / step * step;
  return std::max(needed, std::min(2 * current, step));
}

// How often the file grows by no more than is needed once there was no room for a whole step. To ask for one takes all that is left for a moment.
constexpr std::uint32_t kSmallGrowths = 256;

// Readers whose pages are not in memory wait while a file is cut: a millisecond for each megabyte.
constexpr std::uint64_t kCutByACommit = 32 << 20;

// What a disk has given before it says that it is full goes back to it: the log needs it, too.
Status allocate(Db::State& db, std::uint64_t size) {
  base::File& file = *db.store->file;
  const Status allocated = file.allocate(size);
  if (allocated) db.file_size = size;
  if (!allocated && allocated.error().code == Errc::kNoSpace) TRY(file.truncate(db.file_size));
  return allocated;
}

Status grow_file(Db::State& db, std::uint64_t needed) {
  if (needed <= db.file_size) return {};
  FAILPOINT_ERROR(lackOfDiskSpace, Errc::kNoSpace);
  TRY(db.make_room(needed));
  const bool is_small = db.small_growths > 0;
  if (is_small) --db.small_growths;
  const std::uint64_t size =
      is_small ? needed
               : std::min(grown_size(needed, db.file_size, db.options.growth_bytes),
                          db.store->mapping->reserved());
  FAILPOINT_ERROR(resizeFileError, Errc::kIo);
  const Status allocated = allocate(db, size);
  if (allocated || allocated.error().code != Errc::kNoSpace || size == needed) return allocated;
  db.small_growths = kSmallGrowths;
  return allocate(db, needed);
}

// How far the file must reach: either meta page may be the one that is opened next, and readers of
// older versions may touch every page below their mark.
PageId needed_pages(const WriteTxState& tx, const Meta& newest) {
  if (PLANTED(cuts_for_the_newest_meta_alone)) return newest.high_water;
  const PageId metas = std::max(tx.base->meta().high_water, newest.high_water);
  if (PLANTED(cuts_under_a_snapshot)) return metas;
  return std::max(metas, tx.db.freelist->old_high_water());
}

// Nothing is known about the file after a failed sync, whatever its error.
Status sync(Db::State& db) {
  const Status synced = db.options.no_sync ? Status() : db.store->file->sync_data();
  if (!synced) db.broken = synced.error();
  return synced;
}

// A write that fails may have written a part of the page, and the meta is at its beginning.
bool may_have_meta(const Db::State& db, const Meta& meta) {
  std::array<char, kMetaPageBytes> bytes{};
  const auto got = db.store->file->pread(meta_slot(meta.txid).value * meta.page_size, bytes.data(),
                                         bytes.size());
  if (!got) return true;
  const std::optional<Meta> found = parse_meta({bytes.data(), *got});
  return found && found->txid == meta.txid;
}

// Each of our commits has a sum of the root, even if another program has written that page.
Result<PageSum> sum_of_root(WriteTxState& tx) {
  const PageRef root = tx.root.written_root;
  if (root.sum != kNoSum) return root.sum;
  const auto page = tx.base->pages().find(root.page);
  if (!page) return fail(corrupt_page(root.page));
  tx.context.summed_pages += page->bytes().size() / tx.base->meta().page_size;
  return page_sum(page->bytes());
}

// The version that was found at open may be one whose commit ended in a failed sync of its meta page: then it is in the
// cache and not on the disk, and the one before it, whose pages are about to be used again, is what a power loss would
// leave.
Status settle_found_version(Db::State& db, const Meta& found) {
  if (!db.newest_is_durable) TRY(write_meta(db, found));
  db.newest_is_durable = true;
  return {};
}

Status write_durably(Db::State& db, DirtyPages& pages, const Meta& base, const Meta& meta,
                     const Rest& rest) {
  TRY(settle_found_version(db, base));
  const auto between_portions = [&]() -> Status {
    if (const Status written = db.store->file->write_back(); !written)
      return fail(db.broken.emplace(written.error()));
    rest();
    return {};
  };
  TRY(pages.write(*db.store->file, rest ? between_portions : DirtyPages::BetweenPortions()));
  if (db.before_group) return {};
  FAILPOINT(beforeSyncDataPages);
  TRY(sync(db));
  FAILPOINT_ERROR(beforeWriteMetaError, Errc::kIo);
  return write_meta(db, meta);
}

}  // namespace

Status write_meta(Db::State& db, const Meta& meta) {
  const PageId slot = meta_slot(meta.txid);
  TRY(db.store->file->pwrite(slot.value * meta.page_size, meta_page(slot, meta)));
  FAILPOINT(beforeSyncMetaPage);
  return sync(db);
}

Status commit_changes(WriteTxState& tx, CommitTimer* timer, const Rest& rest) {
  Db::State& db = tx.db;
  const Meta& base = tx.base->meta();
  DirtyPages pages(base.page_size);
  TRY(tx.root.write(pages, timer));
  if (pages.empty() && !tx.root.changed() && !tx.space.is_sinking()) {
    tx.space.roll_back();
    return {};
  }
  TRY_ASSIGN(const auto stored_list, stored_freelist(tx.base->pages(), base));
  if (stored_list) TRY(tx.space.give_up(stored_list->page, stored_list->pages));
  TRY_ASSIGN(const PageSum root_sum, sum_of_root(tx));

  const Meta meta{.page_size = base.page_size,
                  .flags = base.flags,
                  .root = tx.root.written_root.page,
                  .root_sequence = tx.root.sequence,
                  .freelist = kNoFreelist,
                  .high_water = tx.space.high_water(),
                  .txid = base.txid + 1,
                  .root_sum = root_sum};
  TRY(grow_file(db, meta.high_water.value * meta.page_size));
  const CommitTimer::Span writing(timer, &CommitTimer::write_ns);
  if (Status written = write_durably(db, pages, base, meta, rest); !written) {
    // Without a new meta page, the transaction has only written to free pages.
    if (written.error().code != Errc::kNoSpace || may_have_meta(db, meta))
      db.broken = written.error();
    return written;
  }
  auto version = std::make_shared<const Version>(db.store, meta);
  tx.space.commit(version->pin());
  db.summed_pages += tx.context.summed_pages;
  db.publish(std::move(version));
  db.needed_bytes = needed_pages(tx, meta).value * meta.page_size;
  if (!rest && !db.before_group) db.cut_file(kCutByACommit);
  return {};
}

}  // namespace etcd::bolt
