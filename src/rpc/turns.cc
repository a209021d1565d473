#include "rpc/turns.h"

#include <algorithm>

namespace etcd::rpc {

std::chrono::nanoseconds Turns::read_clock() {
  return last_reading_ = std::chrono::nanoseconds(clock_.monotonic_ns());
}

std::chrono::nanoseconds& Turns::used(Account& account, Work work) const {
  if (std::exchange(account.pass_, pass_) != pass_) account.used_ = {};
  return account.used_[static_cast<std::size_t>(work)];
}

std::chrono::nanoseconds Turns::take_from_reserve(Account& account,
                                                  std::chrono::nanoseconds wanted) {
  if (has_one_client()) return {};
  const std::chrono::nanoseconds now = read_clock();
  const std::chrono::nanoseconds regained =
      (now - std::exchange(account.reserve_filled_, now)) / 10;
  account.reserve_ = std::min(account.reserve_ + regained, kLoneFactor * shared_turn_);
  const std::chrono::nanoseconds taken = std::min(account.reserve_, wanted);
  account.reserve_ -= taken;
  return taken;
}

// The first question does not read the clock, so work that has begun always makes progress.
bool Turns::is_measured_turn_over() {
  if (!is_over_ && std::exchange(was_asked_, true)) is_over_ = read_clock() >= ends_;
  return is_over_;
}

void Turns::list(const std::shared_ptr<Account>& account) {
  if (!std::exchange(account->is_listed_, true)) waiting_.push_back(account);
}

void Turns::run_tasks() {
  for (std::size_t clients = waiting_.size(); clients > 0; --clients) {
    const std::shared_ptr<Account> account = std::move(waiting_.front());
    waiting_.pop_front();
    while (!account->waiting_.empty() && used(*account, Work::kRequests) < turn_) {
      run_first_task(*account);
    }
    account->is_listed_ = false;
    if (!account->waiting_.empty()) list(account);
  }
}

// The connection returns to the end of its client's queue if it has more tasks.
void Turns::run_first_task(Account& account) {
  const std::shared_ptr<TurnQueue> queue = account.waiting_.front()->shared_from_this();
  queue->leave_client_queue();
  TurnQueue::Waiting first = std::move(queue->tasks_.front());
  queue->tasks_.pop_front();
  running_ = queue.get();
  {
    const TurnMeter meter(*queue, Work::kRequests);
    if (!account.waiting_.empty()) ends_ = std::min(ends_, began_ + turn_ / kSlices);
    account.add_waited(began_ - first.since);
    first.task();
  }
  running_ = nullptr;
  queue->join_client_queue();
}

bool TurnQueue::is_turn_over(Work work) {
  if (is_closed_) return true;
  if (turns_.turn_.count() == 0) return false;
  if (turns_.measured_ == this || turns_.payer_ == account_) return turns_.is_measured_turn_over();
  return turns_.used(*account_, work) >= turns_.turn_;
}

bool TurnQueue::must_wait() {
  if (is_closed_) return true;
  if (!account_->waiting_.empty() && turns_.running_ != this) return true;
  return is_turn_over(Work::kRequests);
}

// Work waits only while the loop is busy, so the last reading of the clock is recent.
void TurnQueue::defer(Task task) {
  if (is_closed_) return;
  tasks_.push_back({std::move(task), turns_.last_reading_});
  if (turns_.running_ != this) join_client_queue();
}

void TurnQueue::charge(Work work, std::chrono::nanoseconds time) {
  account_->add_busy(time);
  if (!is_closed_) turns_.used(*account_, work) += time - turns_.take_from_reserve(*account_, time);
}

void TurnQueue::move_to(std::shared_ptr<Account> account) {
  leave_client_queue();
  account_ = std::move(account);
  if (turns_.running_ != this) join_client_queue();
}

void TurnQueue::close() {
  is_closed_ = true;
  leave_client_queue();
  const std::list<Waiting> dropped = std::exchange(tasks_, {});  // Destructors may call defer().
}

void TurnQueue::join_client_queue() {
  if (place_ || tasks_.empty()) return;
  place_ = account_->waiting_.insert(account_->waiting_.end(), this);
  turns_.list(account_);
}

void TurnQueue::leave_client_queue() {
  if (const auto place = std::exchange(place_, std::nullopt)) account_->waiting_.erase(*place);
}

TurnMeter::TurnMeter(TurnQueue& queue, Work work) : work_(work) {
  if (queue.is_closed_) return;
  Turns& turns = queue.turns_;
  if (turns.measured_ != nullptr || turns.turn_.count() == 0) return;
  turns_ = &turns;
  turns.measured_ = &queue;
  turns.payer_ = queue.account_;
  turns.began_ = turns.read_clock();
  turns.ends_ = turns.began_ + turns.turn_ - turns.used(*turns.payer_, work);
  turns.is_over_ = turns.ends_ <= turns.began_;
  turns.was_asked_ = false;
}

TurnMeter::~TurnMeter() {
  if (turns_ == nullptr) return;
  const std::chrono::nanoseconds took = turns_->read_clock() - turns_->began_;
  const std::shared_ptr<Account> payer = std::move(turns_->payer_);
  turns_->used(*payer, work_) += took;
  payer->add_busy(took);
  turns_->measured_ = nullptr;
}

}  // namespace etcd::rpc
