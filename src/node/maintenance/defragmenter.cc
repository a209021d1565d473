#include "node/maintenance/defragmenter.h"

#include <string>

#include "apply/snapshot.h"
#include "base/failpoint.h"
#include "node/report_damage.h"

namespace etcd::node {

Defragmenter::Defragmenter(const Dependencies& dependencies,
                           std::optional<std::chrono::nanoseconds> deadline, double pressure)
    : with_(dependencies),
      throttle_(with_.budget),
      deadline_(
          {.bytes = with_.db.in_use_bytes(), .deadline = deadline, .limit = with_.budget.limit()},
          progress(pressure)) {}

CopyDeadline::Progress Defragmenter::progress(double pressure) const {
  return {.now = std::chrono::nanoseconds(with_.clock.monotonic_ns()),
          .copied = copy_ ? copy_->size_bytes() : 0,
          .pressure = pressure};
}

std::optional<Defragmenter::Outcome> Defragmenter::step(double pressure) {
  if (!throttle_.is_due()) return std::nullopt;
  const Result<bool> is_complete = copy_slice(pressure);
  if (!is_complete) {
    report_damage(with_.integrity, Finder::kDefragment, is_complete.error());
    return cancel(is_complete.error());
  }
  if (!*is_complete) return std::nullopt;
  return finish(copy_->finish());
}

// Returns true once all is copied.
Result<bool> Defragmenter::copy_slice(double pressure) {
  if (!copy_) {
    FAILPOINT_ERROR(defragOpenFileError, Errc::kIo);
    const std::string path = apply::unfinished_copy_path(with_.place.snap_folder);
    TRY_ASSIGN(copy_, bolt::CompactedCopy::start(with_.place.files, path, with_.db.begin_read()));
    FAILPOINT(defragBeforeCopy);
    FAILPOINT_ERROR(defragdbFail, Errc::kIo);
  }
  const CopyDeadline::Progress before = progress(pressure);
  const std::optional<double> floor = deadline_.floor(before);
  if (!floor) return fail(Errc::kTooManyRequests, "given up, since so much is written meanwhile");
  const std::uint64_t bytes = throttle_.begin_slice(*floor);
  TRY_ASSIGN(const bool is_complete, copy_->step(bytes));
  if (is_complete) return true;
  // The disk writes this slice while the next one waits or is copied.
  TRY(copy_->keep_writing_back());
  const std::uint64_t written = copy_->size_bytes() - before.copied;
  throttle_.end_slice(written);
  if (bytes == Throttle::kMaxSliceBytes) {
    deadline_.record_full_speed(written, progress(pressure).now - before.now);
  }
  return false;
}

Defragmenter::Outcome Defragmenter::finish(const Status& copied) {
  copy_.reset();
  return exchange_for_copy(with_.place, with_.db, [&](const std::string&) -> Status {
    TRY(copied);
    FAILPOINT(defragBeforeRename);
    return {};
  });
}

}  // namespace etcd::node
