#include "api/cold_reads.h"

#include <sys/resource.h>

#include <algorithm>
#include <utility>

#include "mvcc/read_view.h"
#include "rpc/turns.h"

namespace etcd::api {

namespace {

constexpr std::chrono::milliseconds kPageFaultInterval{10};

}  // namespace

void ColdReads::look_at_page_faults() {
  next_look_ = now() + kPageFaultInterval;
  rusage usage{};
  if (::getrusage(RUSAGE_SELF, &usage) != 0) return;
  mvcc::CacheMisses& misses = node_.view()->cache_misses();
  misses.observe(usage.ru_majflt, now());  // NOLINT(cppcoreguidelines-pro-type-union-access)
  are_likely_ = misses.are_recent();
}

void ColdReads::wait(const rpc::Origin& origin, mvcc::RecordLoader records,
                     base::UniqueFunction<void()> then) {
  Waiter waiter{origin, std::move(records), std::move(then)};
  slots_.take(origin.account->client.id,
              [this, waiter = std::move(waiter)]() mutable { start(std::move(waiter)); });
}

void ColdReads::start(Waiter waiter) {
  waiters_.push_back(std::move(waiter));
  if (waiters_.size() <= kMaxReadsInFlight) step(waiters_.back(), *node_.view());
  poll_later();
}

// Returns whether the wait is over.
bool ColdReads::step(Waiter& waiter, const mvcc::ReadView& view) const {
  const rpc::Origin& origin = waiter.origin;
  if ((origin.is_canceled != nullptr && *origin.is_canceled) || origin.turns->is_closed())
    return true;
  const std::size_t before = waiter.records.missing();
  waiter.records.step(view, std::max<std::size_t>(kMaxReadsInFlight / waiters_.size(), 1));
  const bool is_first = waiter.gives_up_at == std::chrono::nanoseconds::max();
  if (is_first || waiter.records.missing() < before) waiter.gives_up_at = now() + kMaxStall;
  return waiter.records.missing() == 0 || now() >= waiter.gives_up_at;
}

void ColdReads::poll() {
  std::list<Waiter> ended;
  {
    const mvcc::ReadViewRef view = node_.view();
    std::size_t reading = 0;
    for (auto next = waiters_.begin(); next != waiters_.end() && reading < kMaxReadsInFlight;) {
      const auto waiter = next++;
      if (step(*waiter, *view)) {
        ended.splice(ended.end(), waiters_, waiter);
      } else {
        ++reading;
      }
    }
  }
  poll_later();
  for (Waiter& waiter : ended) {
    slots_.give_back(waiter.origin.account->client.id);
    waiter.origin.turns->run(std::move(waiter.then));
  }
}

// The timer fires at the next whole millisecond.
void ColdReads::poll_later() {
  if (!waiters_.empty() && !timer_.started()) loop_.timers().start(timer_, loop_.now_ns() + 1);
}

}  // namespace etcd::api
