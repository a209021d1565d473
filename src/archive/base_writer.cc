#include "archive/base_writer.h"

#include <algorithm>
#include <string>
#include <utility>

#include "apply/db_meta.h"
#include "archive/zstd.h"
#include "base/sha256.h"
#include "bolt/snapshot_reader.h"
#include "mvcc/newest_revision.h"

namespace etcd::archive {

namespace {

constexpr std::size_t kPartBytes = std::size_t{8} << 20;
constexpr std::size_t kSliceBytes = std::size_t{64} << 10;

// Splits a stream into parts and stores each as soon as it is full.
class PartWriter {
 public:
  PartWriter(Store& store, Base& base) : store_(store), base_(base) {}

  Status add(std::string_view bytes) {
    while (!bytes.empty()) {
      const std::string_view piece = bytes.substr(0, kPartBytes - part_bytes_);
      part_.add(piece);
      part_bytes_ += piece.size();
      bytes.remove_prefix(piece.size());
      if (part_bytes_ == kPartBytes) TRY(store_part());
    }
    return {};
  }
  // The last part is never empty, because a digest follows the whole pages.
  Status finish() { return store_part(); }
  // The last part first; ends with the first failure.
  void remove_stored() {
    while (count_ > 0 && store_.remove(part_name(base_, count_ - 1))) --count_;
  }

 private:
  Status store_part() {
    const std::string content = std::exchange(part_, Compressor()).finish();
    TRY(store_.put(part_name(base_, count_++), content));
    base_.size += content.size();
    part_bytes_ = 0;
    return {};
  }

  Store& store_;
  Base& base_;
  Compressor part_;
  std::size_t part_bytes_ = 0;
  std::size_t count_ = 0;
};

template <typename Value>
Result<Value> reported(const NewBase& wanted, Result<Value> read) {
  if (!read) wanted.on_damage(read.error());
  return read;
}

// The parts, then base.json.
Status store_base(Store& store, const NewBase& wanted, const Base& base, PartWriter& parts) {
  base::Sha256 digest;
  bolt::SnapshotReader reader(wanted.db);
  // Copies: pages that are free in this version get new content while it is read, and the digest
  // must be that of the stored bytes.
  while (reader.position() < reader.total_bytes()) {
    TRY_ASSIGN(const std::string_view mapped, reported(wanted, reader.next(kSliceBytes)));
    const std::string bytes(mapped);
    digest.update(bytes);
    TRY(parts.add(bytes));
  }
  const BaseDescription description{.cluster = wanted.chain.cluster,
                                    .member = wanted.member,
                                    .index = base.index,
                                    .revision = base.revision,
                                    .bytes = reader.total_bytes(),
                                    .sha256 = digest.finish(),
                                    .hash = wanted.hash,
                                    .chain = wanted.chain.id};
  TRY(parts.add(description.sha256));
  TRY(parts.finish());
  return store.put(base.folder + std::string(kBaseDescription), to_json(description));
}

}  // namespace

Result<Base> write_base(Store& store, const NewBase& wanted) {
  TRY_ASSIGN(const apply::DbMeta meta, reported(wanted, apply::read_db_meta(wanted.db)));
  TRY_ASSIGN(const Revision newest, reported(wanted, mvcc::newest_revision(wanted.db)));
  Base base{.index = meta.index,
            .revision = std::max(newest, Revision(1)),
            .time_ms = wanted.time_ms,
            .writer = writer_of(wanted.chain.id),
            .chain = wanted.chain.id};
  base.folder = base_folder(wanted.chain, base);
  PartWriter parts(store, base);
  const Status stored = store_base(store, wanted, base, parts);
  if (stored) {
    base.is_complete = true;
    return base;
  }
  const std::string description = base.folder + std::string(kBaseDescription);
  const bool is_full = stored.error().code == Errc::kNoSpace;
  if (is_full && store.remove(description)) parts.remove_stored();
  return fail(stored.error());
}

}  // namespace etcd::archive
