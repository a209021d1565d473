#include "rpc/idle_connections.h"

#include <algorithm>
#include <utility>

#include "base/running_clock.h"

namespace etcd::rpc {

IdleConnections::~IdleConnections() {
  while (!idle_.empty()) remove(idle_.begin());
}

void IdleConnections::put(std::string place, std::unique_ptr<Channel> connection) {
  const int fd = connection->fd();
  const Position idle =
      idle_.insert(idle_.end(), Idle{std::move(place), std::move(connection), real_ns() + kIdleNs});
  loop_.watch(fd, EPOLLIN, [this, idle](std::uint32_t) { remove(idle); });  // nothing can come but its end
  if (idle_.size() > kMost) remove(idle_.begin());
  if (!timer_.started()) start_timer();
}

// After a standstill the timer may not have had its turn yet.
std::unique_ptr<Channel> IdleConnections::take(std::string_view place) {
  close_old();
  const auto found = std::find_if(idle_.rbegin(), idle_.rend(), [&](const Idle& idle) { return idle.place == place; });
  return found == idle_.rend() ? nullptr : remove(std::prev(found.base()));
}

std::unique_ptr<Channel> IdleConnections::remove(Position idle) {
  loop_.unwatch(idle->connection->fd());
  std::unique_ptr<Channel> connection = std::move(idle->connection);
  idle_.erase(idle);
  return connection;
}

void IdleConnections::close_old() {
  while (!idle_.empty() && idle_.front().until_ns <= real_ns()) remove(idle_.begin());
  if (!idle_.empty()) start_timer();
}

void IdleConnections::start_timer() {
  loop_.timers().start(timer_, idle_.front().until_ns - base::paused_ns(loop_.clock()));
}

// A firewall forgets connections while this process is paused, too.
std::int64_t IdleConnections::real_ns() const {
  return loop_.now_ns() + base::paused_ns(loop_.clock());
}

}  // namespace etcd::rpc
