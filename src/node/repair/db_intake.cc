#include "node/repair/db_intake.h"

#include <utility>

namespace etcd::node {

namespace {

// The source flushes its db before it sends the first byte.
constexpr std::chrono::seconds kFirstByteTimeout{5};
constexpr std::chrono::seconds kNextByteTimeout{30};

}  // namespace

void DbIntake::extend_deadline(std::chrono::nanoseconds timeout) {
  deadline_ = std::chrono::nanoseconds(clock_.monotonic_ns()) + timeout;
}

void DbIntake::expect() {
  has_begun_ = false;
  extend_deadline(kFirstByteTimeout);
}

bool DbIntake::is_busy() const {
  if (has_begun_ && receiver_.expired()) return false;
  return std::chrono::nanoseconds(clock_.monotonic_ns()) < deadline_;
}

// A source that was slow to begin is as good as the one that was asked after it.
Result<std::unique_ptr<SnapshotReceiver>> DbIntake::begin_receiving(
    const raft::SnapshotMetadata& metadata) {
  const bool is_expected = deadline_ != std::chrono::nanoseconds(0) && !outcome_;
  if (!is_expected || (has_begun_ && is_busy()))
    return fail(Errc::kExists, "this member does not expect a database");
  const auto index = std::make_shared<LogIndex>();
  const std::uint64_t number = ++receptions_;
  receiver_ = index;
  has_begun_ = true;
  extend_deadline(kNextByteTimeout);
  const SnapshotReceiver::Options options{
      .snap_folder = snap_folder_,
      .db = start_.db,
      .load = [](const bolt::ReadTx& db) -> Result<apply::StateMachine::StatePtr> {
        TRY(apply::StateMachine::open(db, {}));
        return apply::StateMachine::StatePtr();
      },
      .number = number,
      .is_outdated =
          [this, number] {
            const bool is_wanted =
                number == receptions_ && deadline_ != std::chrono::nanoseconds(0);
            if (is_wanted) extend_deadline(kNextByteTimeout);
            return !is_wanted;
          },
      .keep = [index](const apply::ReceivedDb& received) { *index = received.index; },
      .write_failed =
          [this, number](const Error& error) {
            if (number == receptions_) outcome_ = fail(error);
          },
      .finished =
          [this, number, index,
           path = apply::received_db_path(snap_folder_, metadata.index)](const Status& outcome) {
            if (number != receptions_) return;
            outcome_ = outcome ? Result<NewDb>(NewDb{path, *index}) : fail(outcome.error());
          }};
  auto receiver = SnapshotReceiver::begin(files_, options, metadata, clock_);
  if (!receiver) outcome_ = fail(receiver.error());
  return receiver;
}

}  // namespace etcd::node
