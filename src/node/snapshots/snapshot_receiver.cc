#include "node/snapshots/snapshot_receiver.h"

#include <utility>

#include "apply/snapshot.h"
#include "base/failpoint.h"
#include "base/plant.h"

namespace etcd::node {

namespace {

// At most so many bytes are on their way to the disk: every other sync on the same disk, perhaps of
// another member's log, waits for them. Meanwhile the next ones are received.
constexpr std::uint64_t kWriteBackBytes = 1024 * 1024;

}  // namespace

SnapshotReceiver::SnapshotReceiver(base::FileSystem& files, const Options& options,
                                   const raft::SnapshotMetadata& metadata, base::Clock& clock)
    : files_(files),
      options_(options),
      metadata_(metadata),
      clock_(clock),
      begun_ns_(clock.monotonic_ns()),
      path_(apply::unfinished_reception_path(options.snap_folder, options.number)) {}

Result<std::unique_ptr<SnapshotReceiver>> SnapshotReceiver::begin(base::FileSystem& files, const Options& options,
                                                                  const raft::SnapshotMetadata& metadata, base::Clock& clock) {
  std::unique_ptr<SnapshotReceiver> receiver(new SnapshotReceiver(files, options, metadata, clock));
  TRY_ASSIGN(receiver->file_, files.open(receiver->path_, base::OpenMode::kCreateNew));
  return receiver;
}

SnapshotReceiver::~SnapshotReceiver() {
  if (!file_) return;
  file_.reset();
  (void)files_.remove(path_);
}

Status SnapshotReceiver::check_leader() const {
  if (!options_.is_outdated()) return {};
  return fail(Errc::kNotLeader, "the sender of the snapshot was replaced");
}

Status SnapshotReceiver::write(std::string_view bytes) {
  TRY(check_leader());
  if (Status written = file_->pwrite(written_, bytes); !written) {
    options_.write_failed(written.error());
    return written;
  }
  written_ += bytes.size();
  if (written_ - written_back_ < kWriteBackBytes) return {};
  written_back_ = written_;
  return file_->keep_writing_back();
}

Status SnapshotReceiver::finish() {
  Status outcome = make_durable();
  options_.finished(outcome);
  return outcome;
}

Status SnapshotReceiver::make_durable() {
  TRY(check_leader());
  const std::int64_t written_ns = clock_.monotonic_ns();
  if (!PLANTED(received_db_is_not_synced)) TRY(file_->sync());
  const std::int64_t synced_ns = clock_.monotonic_ns();
  TRY_ASSIGN(apply::ReceivedDb received,
             apply::open_received_db(files_, path_, options_.db, metadata_, options_.load));
  TRY(check_leader());  // to sync and to check a large db takes a while
  if (options_.wanted(received.index)) {
    TRY(take_name());
    options_.keep(std::move(received));
  }
  options_.metrics.sync_s.observe(seconds_between(written_ns, synced_ns));
  options_.metrics.total_s.observe(seconds_between(begun_ns_, clock_.monotonic_ns()));
  return {};
}

// The db gets its name last, and the name is durable before raft hears of the snapshot.
Status SnapshotReceiver::take_name() {
  const std::string usual = apply::received_db_path(options_.snap_folder, metadata_.index);
  TRY(files_.rename(path_, options_.path.empty() ? usual : options_.path));
  file_.reset();
  FAILPOINT(snapDBRenameBeforeDirSync);
  FAILPOINT_ERROR(snapDBDirSyncError, Errc::kIo);
  return files_.sync_directory(options_.snap_folder);
}

}  // namespace etcd::node
