#include "node/maintenance/index_keeper.h"

#include <algorithm>
#include <chrono>
#include <memory>
#include <utility>

#include "apply/snapshot.h"
#include "base/go_text.h"
#include "base/plant.h"
#include "base/rng.h"

namespace etcd::node {

namespace {

// A compaction may wait for the file, so it is written within this time. Its size is taken to be
// that of the last file, or so many bytes for each key if that is more.
constexpr std::chrono::duration<double> kMaxIndexWriteTime = std::chrono::minutes(1);
constexpr std::uint64_t kIndexFileBytesPerKey = 16;
// The disk has the space of an old file back after this time at the latest.
constexpr std::int64_t kFreedWithinNs = 60'000'000'000;
// An init system kills a process that takes much longer to end.
constexpr std::int64_t kLastFileNs = 10'000'000'000;
// The db grows by about so much for each put, beside its entry.
constexpr std::uint64_t kPageBytesOfPut = 1024;
// A last file is worth it after this part of what makes another file due.
constexpr std::int64_t kPartForLast = 10;

}  // namespace

// Writes a file in slices within the budget. The worker's other jobs run between them.
class IndexKeeper::Job {
 public:
  Job(IndexKeeper& keeper, mvcc::IndexFileId id, mvcc::ReadViewRef view,
      std::uint64_t expected_bytes)
      : keeper_(keeper),
        id_(id),
        view_(std::move(view)),
        floor_(static_cast<double>(expected_bytes) / kMaxIndexWriteTime.count()),
        throttle_(keeper.parts_.budget) {}

  static node::Job next_slice(std::unique_ptr<Job> job) {
    return [job = std::move(job)]() mutable {
      const Parts& parts = job->keeper_.parts_;
      auto written = job->write_slice();
      const auto due = job->throttle_.due();
      if (written && !*written) return parts.worker.schedule(due, next_slice(std::move(job)));
      IndexWritten done{.id = job->id_, .file = fail(Errc::kUnknownOutcome)};
      done.file = written ? Result<IndexFile>(**written) : Result<IndexFile>(fail(written.error()));
      job.reset();
      parts.inboxes.apply.push(std::move(done));
    };
  }

 private:
  Result<std::optional<IndexFile>> write_slice() {
    if (keeper_.stopping_) return fail(Errc::kStopped);
    const Parts& parts = keeper_.parts_;
    if (!file_) {
      TRY_ASSIGN(file_, NewIndexFile::create(parts.files, parts.snap_folder, id_, view_->index(),
                                             view_->revision()));
    }
    const std::uint64_t bytes = throttle_.begin_slice(floor_);
    TRY_ASSIGN(auto written, file_->step(bytes));
    throttle_.end_slice(bytes);
    return written;
  }

  IndexKeeper& keeper_;
  mvcc::IndexFileId id_;
  mvcc::ReadViewRef view_;
  double floor_;
  Throttle throttle_;
  std::unique_ptr<NewIndexFile> file_;
};

IndexKeeper::IndexKeeper(const Options& options, std::optional<IndexFile> named, Parts parts)
    : options_(options), parts_(std::move(parts)), named_(named) {
  if (!named_) return;
  attempted_ = named_->revision;
  last_bytes_ = named_->bytes;
}

void IndexKeeper::step(apply::StateMachine& machine) {
  const mvcc::Store& store = machine.store();
  if (writing_ || stopping_ || !is_worth_it(machine) || !store.has_whole_index()) return;
  const Revision scheduled = store.compaction().scheduled;
  if (!is_due(store) && compaction_limit(machine) >= scheduled) return;
  writing_ = Writing{.id = new_id(machine), .compacts_to = scheduled};
  attempted_ = store.revision();
  entry_bytes_ = 0;
  const std::uint64_t bytes =
      std::max(last_bytes_, store.index().key_count() * kIndexFileBytesPerKey);
  parts_.worker.inbox().push(
      Job::next_slice(std::make_unique<Job>(*this, writing_->id, machine.publish(), bytes)));
}

bool IndexKeeper::is_worth_it(const apply::StateMachine& machine) const {
  return machine.db_size().in_use >= options_.least_db_bytes;
}

bool IndexKeeper::is_due(const mvcc::Store& store) const {
  if (!named_ && !has_failed_) return true;
  const std::int64_t revisions = store.revision().value - attempted_.value;
  if (revisions < options_.revisions && entry_bytes_ < options_.entry_bytes) return false;
  return entry_bytes_ + static_cast<std::uint64_t>(revisions) * kPageBytesOfPut >= last_bytes_;
}

Revision IndexKeeper::compaction_limit(const apply::StateMachine& machine) const {
  const mvcc::Store& store = machine.store();
  const Revision scheduled = store.compaction().scheduled;
  const bool needs_no_file = !is_worth_it(machine) || !store.has_whole_index() ||
                             (named_ && scheduled <= named_->revision) ||
                             PLANTED(compacts_before_its_index_file);
  return needs_no_file ? scheduled : released_;
}

void IndexKeeper::on(const IndexWritten& written, const mvcc::Store& store) {
  const bool is_wanted = writing_ && writing_->id == written.id;
  if (!is_wanted) {
    if (written.file) drop(*written.file);
    return;
  }
  const Revision compacts_to = std::exchange(writing_, std::nullopt)->compacts_to;
  has_failed_ = !written.file;
  if (written.file) {
    drop(std::exchange(named_, *written.file));
    last_bytes_ = named_->bytes;
    released_ = compacts_to;
    parts_.logger.info("saved the index to a file",
                       {{"revision", named_->revision}, {"bytes", named_->bytes}});
    return;
  }
  released_ = store.compaction().scheduled;
  if (written.file.error().code == Errc::kStopped) return;
  parts_.logger.warn("failed to save the index to a file", {base::LogField(written.file.error())});
}

mvcc::IndexFileId IndexKeeper::name(const apply::Flush& flush) {
  remove_unnamed();
  const bool takes_later_records =
      named_ && flush.revisions && flush.revisions->complete_from() > named_->revision.next();
  if (takes_later_records && !PLANTED(compacts_before_its_index_file)) {
    drop(std::exchange(named_, std::nullopt));
  }
  unnamed_ = std::exchange(dropped_, {});
  return named_ ? named_->id : 0;
}

void IndexKeeper::db_replaced() {
  drop(std::exchange(named_, std::nullopt));
  writing_.reset();
  has_failed_ = false;
}

void IndexKeeper::drop(const std::optional<IndexFile>& file) {
  if (file) dropped_.push_back(file->id);
}

void IndexKeeper::remove_unnamed() {
  for (const mvcc::IndexFileId id : std::exchange(unnamed_, {})) {
    parts_.worker.inbox().push([this, id] { remove(id); });
  }
}

// On the worker's thread.
void IndexKeeper::remove(mvcc::IndexFileId id) const {
  const std::string path = apply::index_file_path(parts_.snap_folder, id);
  auto file = remove_index_file(parts_.files, path);
  if (!file) {
    return parts_.logger.warn("failed to remove an index file",
                              {{"path", path}, base::LogField(file.error())});
  }
  RemovedFiles removed(parts_.budget, parts_.clock);
  removed.add(std::move(*file), kFreedWithinNs);
  free_slices(std::move(removed));
}

// On the worker's thread, whose other jobs run between two slices.
void IndexKeeper::free_slices(RemovedFiles removed) const {
  const std::int64_t again_ns = removed.step();
  if (again_ns == RemovedFiles::kAllFreed || stopping_) return;
  parts_.worker.schedule(
      std::chrono::nanoseconds(again_ns),
      [this, removed = std::move(removed)]() mutable { free_slices(std::move(removed)); });
}

// A file of another member, or of a folder that this one was copied from, must not pass for this
// one's.
mvcc::IndexFileId IndexKeeper::new_id(const apply::StateMachine& machine) const {
  const auto wall_ns = static_cast<std::uint64_t>(parts_.clock.wall_ns());
  base::Rng of_time(parts_.member.value ^ wall_ns);
  const std::uint64_t txid = machine.store().state().db().txid();
  return std::max<mvcc::IndexFileId>(base::Rng(of_time.next() ^ txid).next(), 1);
}

std::optional<IndexFile> IndexKeeper::write_last(const apply::StateMachine& machine) {
  const mvcc::Store& store = machine.store();
  if (!is_worth_it(machine) || !store.has_whole_index()) return std::nullopt;
  const std::int64_t revisions = store.revision().value - attempted_.value;
  const bool has_much = revisions * kPartForLast >= options_.revisions ||
                        entry_bytes_ * kPartForLast >= options_.entry_bytes;
  if (named_ && !has_much) return std::nullopt;
  const std::int64_t begun_ns = parts_.clock.monotonic_ns();
  const auto write = [&]() -> Result<IndexFile> {
    TRY_ASSIGN(const auto file,
               NewIndexFile::create(parts_.files, parts_.snap_folder, new_id(machine),
                                    store.state().index(), store.revision()));
    while (parts_.clock.monotonic_ns() - begun_ns < kLastFileNs) {
      TRY_ASSIGN(const auto written, file->step(Throttle::kMaxSliceBytes));
      if (written) return *written;
    }
    return fail(Errc::kTimeout);
  };
  const Result<IndexFile> written = write();
  if (!written) {
    parts_.logger.warn("failed to save the index for the next start",
                       {base::LogField(written.error())});
    return std::nullopt;
  }
  const base::Duration took(parts_.clock.monotonic_ns() - begun_ns);
  parts_.logger.info("saved the index for the next start", {{"revision", written->revision},
                                                            {"bytes", written->bytes},
                                                            {"took", base::format_duration(took)}});
  return *written;
}

}  // namespace etcd::node
