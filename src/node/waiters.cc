#include "node/waiters.h"

#include <utility>

#include "base/check.h"

namespace etcd::node {

void Waiters::add(std::vector<Waiter>& waiters) {
  {
    std::lock_guard lock(mutex_);
    if (!stopped_) {
      for (Waiter& waiter : waiters) {
        const std::uint64_t id = waiter.id;
        CHECK(waiting_.emplace(id, std::move(waiter)).second, id);
      }
      waiters.clear();
    }
  }
  for (Waiter& waiter : waiters) waiter.done(fail(Errc::kStopped));
  waiters.clear();
}

void Waiters::take(const std::vector<std::uint64_t>& ids, std::vector<ProposeCallback>& out,
                   std::vector<base::RequestProgress*>* progress) {
  if (progress != nullptr) progress->assign(ids.size(), nullptr);
  out.clear();
  out.reserve(ids.size());
  std::lock_guard lock(mutex_);
  for (std::uint64_t id : ids) {
    auto found = waiting_.find(id);
    if (found == waiting_.end()) {
      out.emplace_back();
      continue;
    }
    if (progress != nullptr) (*progress)[out.size()] = found->second.progress;
    out.push_back(std::move(found->second.done));
    waiting_.erase(found);
  }
}

bool Waiters::has(std::uint64_t id) const {
  std::lock_guard lock(mutex_);
  return waiting_.contains(id);
}

std::optional<Requester> Waiters::requester_of(std::uint64_t id) const {
  const std::lock_guard lock(mutex_);
  const auto found = waiting_.find(id);
  if (found == waiting_.end()) return std::nullopt;
  const Waiter& waiter = found->second;
  if (waiter.is_canceled != nullptr && waiter.is_canceled->load()) return std::nullopt;
  return waiter.requester;
}

std::size_t Waiters::expire(std::int64_t now_ns, const std::function<Error(std::int64_t asked_ns)>& why) {
  std::vector<Waiter> expired;
  {
    std::lock_guard lock(mutex_);
    for (auto at = waiting_.begin(); at != waiting_.end();) {
      if (at->second.deadline_ns > now_ns) {
        ++at;
        continue;
      }
      expired.push_back(std::move(at->second));
      at = waiting_.erase(at);
    }
  }
  for (Waiter& waiter : expired) waiter.done(fail(why(waiter.asked_ns)));
  return expired.size();
}

void Waiters::stop() {
  std::unordered_map<std::uint64_t, Waiter> left;
  {
    std::lock_guard lock(mutex_);
    stopped_ = true;
    left.swap(waiting_);
  }
  for (auto& [id, waiter] : left) waiter.done(fail(Errc::kStopped));
}

std::size_t Waiters::size() const {
  std::lock_guard lock(mutex_);
  return waiting_.size();
}

}  // namespace etcd::node
