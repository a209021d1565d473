#include "policy/repair/db_intake.h"

#include <utility>

namespace etcd::policy {

namespace {

// The source flushes its db before it sends the first byte.
constexpr std::chrono::seconds kFirstByteTimeout{5};
constexpr std::chrono::seconds kNextByteTimeout{30};
// The receivers of a leader's snapshots count from 0.
constexpr std::uint64_t kFirstReceptionNumber = std::uint64_t{1} << 32;

}  // namespace

void DbIntake::extend_deadline(std::chrono::nanoseconds timeout) {
  deadline_ = std::chrono::nanoseconds(clock_.monotonic_ns()) + timeout;
}

void DbIntake::expect() {
  const std::lock_guard lock(mutex_);
  has_begun_ = false;
  extend_deadline(kFirstByteTimeout);
}

void DbIntake::cancel() {
  const std::lock_guard lock(mutex_);
  deadline_ = {};
}

bool DbIntake::is_waiting() const {
  if (has_begun_ && receiver_.expired()) return false;
  return std::chrono::nanoseconds(clock_.monotonic_ns()) < deadline_;
}

bool DbIntake::is_busy() const {
  const std::lock_guard lock(mutex_);
  return is_waiting();
}

std::optional<Status> DbIntake::take() {
  const std::lock_guard lock(mutex_);
  if (outcome_) deadline_ = {};
  return std::exchange(outcome_, std::nullopt);
}

bool DbIntake::keep_waiting_for(std::uint64_t reception) {
  const std::lock_guard lock(mutex_);
  const bool is_wanted = reception == receptions_ && deadline_ != std::chrono::nanoseconds(0);
  if (is_wanted) extend_deadline(kNextByteTimeout);
  return is_wanted;
}

void DbIntake::end_reception(std::uint64_t reception, const Status& outcome) {
  const std::lock_guard lock(mutex_);
  if (reception == receptions_) outcome_ = outcome;
}

// A source that was slow to begin is as good as the one that was asked after it.
Result<std::unique_ptr<node::SnapshotReceiver>> DbIntake::begin_receiving(
    const raft::SnapshotMetadata& metadata) {
  const std::lock_guard lock(mutex_);
  const bool is_expected = deadline_ != std::chrono::nanoseconds(0) && !outcome_;
  if (!is_expected || (has_begun_ && is_waiting()))
    return fail(Errc::kExists, "this member does not expect a database");
  const auto number = std::make_shared<std::uint64_t>(++receptions_);
  receiver_ = number;
  has_begun_ = true;
  extend_deadline(kNextByteTimeout);
  const datadir::Paths paths = start_.paths();
  const node::SnapshotReceiver::Options options{
      .snap_folder = paths.snap,
      .db = start_.db,
      .load = [this](const bolt::ReadTx& db) -> Result<apply::StateMachine::StatePtr> {
        TRY_ASSIGN(const auto machine, apply::StateMachine::open(db, {}));
        if (check_) TRY(check_(*machine));
        return apply::StateMachine::StatePtr();
      },
      .number = kFirstReceptionNumber + *number,
      .is_outdated = [this, number] { return !keep_waiting_for(*number); },
      .write_failed = [this, number](const Error& error) { end_reception(*number, fail(error)); },
      .finished = [this, number](const Status& outcome) { end_reception(*number, outcome); },
      .path = paths.new_db()};
  auto receiver = node::SnapshotReceiver::begin(files_, options, metadata, clock_);
  if (!receiver) outcome_ = fail(receiver.error());
  return receiver;
}

}  // namespace etcd::policy
