#include "bench/load/clients.h"

#include <poll.h>
#include <sys/epoll.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cmath>
#include <utility>

#include "base/clock.h"

namespace etcd::bench {

Result<Clients> Clients::open(const ClientsOptions& options, CallSource& source) {
  Clients clients(::epoll_create1(EPOLL_CLOEXEC), options);
  const auto count = static_cast<std::size_t>(options.connections);
  clients.connections_.reserve(count);
  clients.blocked_.resize(count);
  for (std::size_t i = 0; i < count; ++i) {
    TRY_ASSIGN(Connection connection, Connection::open(options.connection, source));
    epoll_event event{.events = EPOLLIN, .data = {.u64 = i}};
    ::epoll_ctl(clients.epoll_, EPOLL_CTL_ADD, connection.fd(), &event);
    clients.connections_.push_back(std::move(connection));
  }
  return clients;
}

Clients::Clients(Clients&& other) noexcept
    : epoll_(std::exchange(other.epoll_, -1)),
      rate_(other.rate_),
      random_times_(other.random_times_),
      connections_(std::move(other.connections_)),
      blocked_(std::move(other.blocked_)),
      began_ns_(other.began_ns_),
      next_call_ns_(other.next_call_ns_),
      turn_(other.turn_) {}

Clients::~Clients() {
  if (epoll_ >= 0) ::close(epoll_);
}

bool Clients::is_done() const {
  return std::all_of(connections_.begin(), connections_.end(),
                     [](const Connection& each) { return each.is_done(); });
}

Status Clients::step(int wait_ms) {
  TRY(begin_calls());
  if (random_times_) wait_for_next_call(std::exchange(wait_ms, 0));
  std::array<epoll_event, 256> events;
  const int ready = ::epoll_wait(epoll_, events.data(), static_cast<int>(events.size()), wait_ms);
  const std::int64_t now_ns = base::system_clock().monotonic_ns();
  for (int i = 0; i < ready; ++i) {
    const epoll_event& event = events[static_cast<std::size_t>(i)];
    Connection& connection = connections_[event.data.u64];
    if ((event.events & EPOLLIN) != 0) TRY(connection.receive(now_ns));
    if (rate_ == 0) connection.fill(now_ns);
    TRY(flush(event.data.u64));
  }
  return {};
}

// All that fit, once; or those that are due.
Status Clients::begin_calls() {
  const bool is_first = began_ns_ == 0;
  if (!is_first && rate_ == 0) return {};
  const std::int64_t now_ns = base::system_clock().monotonic_ns();
  if (is_first) began_ns_ = now_ns;
  if (rate_ == 0) {
    for (Connection& connection : connections_) connection.fill(now_ns);
  } else {
    begin_due_calls(now_ns);
  }
  for (std::size_t i = 0; i < connections_.size(); ++i) TRY(flush(i));
  return {};
}

// A call that is late because all are in flight counts its time from when it was due.
void Clients::begin_due_calls(std::int64_t now_ns) {
  for (std::size_t full = 0; full < connections_.size();) {
    const std::int64_t due_ns = began_ns_ + static_cast<std::int64_t>(next_call_ns_);
    if (due_ns > now_ns) return;
    const bool begun = connections_[turn_].start_call(due_ns);
    turn_ = (turn_ + 1) % connections_.size();
    if (begun) next_call_ns_ += next_gap_ns();
    full = begun ? 0 : full + 1;
  }
}

double Clients::next_gap_ns() {
  constexpr std::uint64_t kSteps = std::uint64_t{1} << 32;
  if (!random_times_) return 1e9 / rate_;
  return -std::log(static_cast<double>(1 + random_times_->below(kSteps)) / kSteps) * 1e9 / rate_;
}

// epoll_wait() counts in milliseconds, and a call that begins late counts as slow.
void Clients::wait_for_next_call(int wait_ms) const {
  const std::int64_t due_ns = began_ns_ + static_cast<std::int64_t>(next_call_ns_);
  const std::int64_t left_ns = due_ns - base::system_clock().monotonic_ns();
  const std::int64_t wait_ns =
      std::clamp<std::int64_t>(left_ns, 0, wait_ms * std::int64_t{1'000'000});
  const timespec timeout{.tv_sec = wait_ns / 1'000'000'000, .tv_nsec = wait_ns % 1'000'000'000};
  pollfd answers{.fd = epoll_, .events = POLLIN, .revents = 0};
  ::ppoll(&answers, 1, &timeout, nullptr);
}

Status Clients::flush(std::size_t number) {
  Connection& connection = connections_[number];
  if (connection.wants_write()) TRY(connection.flush());
  if (blocked_[number] == connection.wants_write()) return {};
  blocked_[number] = connection.wants_write();
  epoll_event event{.events = blocked_[number] ? EPOLLIN | EPOLLOUT : EPOLLIN,
                    .data = {.u64 = number}};
  ::epoll_ctl(epoll_, EPOLL_CTL_MOD, connection.fd(), &event);
  return {};
}

}  // namespace etcd::bench
