#include "api/requests/followers.h"

#include <string>
#include <utility>

namespace etcd::api {

struct Followers::Follower {
  const Request request;
  rpc::Loop& loop;

  // The mutex guards the remaining fields.
  std::string unsent = {};
  std::uint64_t dropped = 0;
  bool will_send = true;  // A task is posted, or the loop waits until the body is writable.
};

std::optional<rpc::StreamEvents> Followers::add(Request request, rpc::Loop& loop) {
  const auto follower = std::make_shared<Follower>(Follower{std::move(request), loop});
  const std::lock_guard lock(mutex_);
  if (followers_.size() >= kMaxFollowers) return std::nullopt;
  followers_.push_back(follower);
  has_followers_ = true;
  loop.post([this, follower] { send(follower); });
  return rpc::StreamEvents{.on_half_close = [this, follower] { remove(follower); },
                           .on_writable = [this, follower] { send(follower); },
                           .on_cancel = [this, follower] { remove(follower); }};
}

void Followers::publish(const RequestRecord& record) {
  std::string line;
  const std::lock_guard lock(mutex_);
  for (const std::shared_ptr<Follower>& follower : followers_) {
    if (!follower->request.filter.matches(record)) continue;
    if (follower->unsent.size() >= kMaxUnsentBytes) {
      ++follower->dropped;
      continue;
    }
    if (line.empty()) append_json_line(line, record);
    follower->unsent += line;
    if (!std::exchange(follower->will_send, true))
      follower->loop.post([this, follower] { send(follower); });
  }
}

// A write may run the follower's events, so the mutex is not held then.
void Followers::send(const std::shared_ptr<Follower>& follower) {
  std::string lines;
  {
    const std::lock_guard lock(mutex_);
    lines.swap(follower->unsent);
    if (follower->dropped > 0) append_gap_line(lines, std::exchange(follower->dropped, 0));
    follower->will_send = !lines.empty();
  }
  if (lines.empty()) return;
  if (!follower->request.is_still_allowed()) return remove(follower);
  if (follower->request.write(std::move(lines)))
    follower->loop.post([this, follower] { send(follower); });
}

void Followers::remove(const std::shared_ptr<Follower>& follower) {
  const std::lock_guard lock(mutex_);
  if (std::erase(followers_, follower) == 0) return;
  has_followers_ = !followers_.empty();
  follower->unsent.clear();
  follower->dropped = 0;
  follower->loop.post([follower] { follower->request.end(); });
}

void Followers::stop() {
  std::unique_lock lock(mutex_);
  const std::vector<std::shared_ptr<Follower>> all = followers_;
  lock.unlock();
  for (const std::shared_ptr<Follower>& follower : all) remove(follower);
}

}  // namespace etcd::api
