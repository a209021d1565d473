#include "rpc/client_memory.h"

#include <chrono>
#include <limits>
#include <utility>

namespace etcd::rpc {

namespace {

// Other threads free memory without notifying the loop.
constexpr std::chrono::nanoseconds kMemoryPollInterval = std::chrono::milliseconds(2);

}  // namespace

bool has_free_memory(const Account& account, MemoryKind kind, ConnectionLoad load) {
  // The count of answers overstates them, since watchers are each charged for events that they
  // share. So it decides only if the process really has little memory left.
  if (kind == MemoryKind::kAnswers && account.budget().stays_plentiful()) return true;
  const std::int64_t used = account.budget().used(kind);
  const std::int64_t limit = account.budget().limit(kind);
  if (account.held(kind) <= limit / 16)
    return used <= limit || (kind == MemoryKind::kAnswers && !account.budget().is_nearly_spent());
  return used <= (load == ConnectionLoad::kLight ? limit / 4 * 3 : limit / 2);
}

void ClientCharge::set(const std::shared_ptr<Account>& account, std::size_t bytes) {
  auto before = static_cast<std::int64_t>(std::exchange(bytes_, bytes));
  if (std::exchange(is_promised_answer_, false)) account_->budget().promise(-before);
  if (account != account_) {
    if (account_ != nullptr) account_->hold(kind_, -std::exchange(before, 0));
    account_ = account;
  }
  if (account_ != nullptr) account_->hold(kind_, static_cast<std::int64_t>(bytes) - before);
}

void ClientCharge::promise(const std::shared_ptr<Account>& account, std::size_t bytes) {
  set(account, bytes);
  is_promised_answer_ = kind_ == MemoryKind::kAnswers;
  if (is_promised_answer_) account->budget().promise(static_cast<std::int64_t>(bytes));
}

bool MemoryQueue::must_wait(const Account& account) const {
  const auto first = waiters_.lower_bound({account.client.id, 0});
  const bool has_earlier =
      first != waiters_.end() && std::get<0>(first->first) == account.client.id;
  return has_earlier || !has_free_memory(account, kind_);
}

MemoryQueue::Ticket MemoryQueue::wait(std::shared_ptr<Account> account,
                                      base::UniqueFunction<void()> task) {
  const Ticket ticket{account->client.id, ++serial_};
  account->budget().add_waiters(kind_, 1);
  waiters_.emplace(ticket, Waiter{std::move(account), std::move(task)});
  poll_later();
  return ticket;
}

void MemoryQueue::cancel(const Ticket& ticket) {
  take(waiters_.find(ticket));
}

void MemoryQueue::clear() {
  while (!waiters_.empty()) take(waiters_.begin());
  timer_.cancel();
}

MemoryQueue::Waiter MemoryQueue::take(Waiters::iterator waiter) {
  Waiter taken = std::move(waiter->second);
  waiters_.erase(waiter);
  taken.account->budget().add_waiters(kind_, -1);
  return taken;
}

void MemoryQueue::poll_later() {
  if (!timer_.started()) loop_.timers().start(timer_, loop_.now_ns() + kMemoryPollInterval.count());
}

// After the last client comes the first.
MemoryQueue::Waiters::iterator MemoryQueue::first_of_client_after(std::uint64_t client) {
  const auto next = waiters_.upper_bound({client, std::numeric_limits<std::uint64_t>::max()});
  return next == waiters_.end() ? waiters_.begin() : next;
}

// Ends after a whole round in which no client got memory.
void MemoryQueue::serve() {
  std::uint64_t client = last_served_;
  for (const Waiter* first_denied = nullptr; !waiters_.empty();) {
    const auto next = first_of_client_after(client);
    if (&next->second == first_denied) return poll_later();
    client = std::get<0>(next->first);
    if (has_free_memory(*next->second.account, kind_)) {
      last_served_ = client;
      first_denied = nullptr;
      take(next).task();
    } else if (first_denied == nullptr) {
      first_denied = &next->second;
    }
  }
}

}  // namespace etcd::rpc
