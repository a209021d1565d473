#include "api/loop/cold_reads.h"

#include <algorithm>
#include <utility>

#include "mvcc/read_view.h"
#include "rpc/turns.h"

namespace etcd::api {

namespace {

bool is_abandoned(const rpc::Origin& origin) {
  return (origin.is_canceled != nullptr && *origin.is_canceled) || origin.turns->is_closed();
}

}  // namespace

bool ColdReads::are_likely() {
  if (misses_ == nullptr) misses_ = &node_.view()->cache_misses();
  return misses_->are_recent();
}

void ColdReads::wait(const rpc::Origin& origin, mvcc::RecordLoader records,
                     base::UniqueFunction<void()> then) {
  Waiter waiter{origin, std::move(records), std::move(then)};
  slots_.take(origin.account->client.id,
              [this, waiter = std::move(waiter)]() mutable { start(std::move(waiter)); });
}

void ColdReads::load(mvcc::PageLoad pages, rpc::Loop::Task then) {
  auto job = [this, pages = std::move(pages), then = std::move(then)]() mutable {
    pages(*node_.view());
    loop_.post(std::move(then));
  };
  page_thread_ ? page_thread_(std::move(job)) : job();
}

std::size_t ColdReads::reads_of_each() const {
  return std::max<std::size_t>(kMaxReadsInFlight / waiters_.size(), 1);
}

void ColdReads::start(Waiter waiter) {
  waiters_.push_back(std::move(waiter));
  if (waiters_.size() <= kMaxReadsInFlight)
    waiters_.back().records.step(*node_.view(), reads_of_each());
  load_for_first_waiter();
}

// The thread waits for half of the waiter's reads, so that the disk still has work when it returns.
// These records count as loaded afterwards, even if they have left the memory again.
void ColdReads::load_for_first_waiter() {
  if (waiters_.empty() || std::exchange(is_loading_, true)) return;
  auto records = waiters_.front().records.take((reads_of_each() + 1) / 2);
  waiters_.splice(waiters_.end(), waiters_, waiters_.begin());
  load([records = std::move(records)](const auto& view) { mvcc::load_records(view, records); },
       [this] { release_waiters(); });
}

void ColdReads::release_waiters() {
  std::list<Waiter> ended;
  {
    const mvcc::ReadViewRef view = node_.view();
    std::size_t reading = 0;
    for (auto next = waiters_.begin(); next != waiters_.end();) {
      const auto waiter = next++;
      const bool is_wanted = !is_abandoned(waiter->origin);
      if (is_wanted && reading < kMaxReadsInFlight) waiter->records.step(*view, reads_of_each());
      if (is_wanted && waiter->records.missing() > 0) {
        ++reading;
      } else {
        ended.splice(ended.end(), waiters_, waiter);
      }
    }
  }
  is_loading_ = false;
  load_for_first_waiter();
  for (Waiter& waiter : ended) {
    slots_.give_back(waiter.origin.account->client.id);
    waiter.origin.turns->run(std::move(waiter.then));
  }
}

}  // namespace etcd::api
