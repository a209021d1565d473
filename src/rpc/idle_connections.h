// IdleConnections: connections to other servers that requests have left (ClientEvents::on_idle), for the next ones to the same places.
//
// Owner: one loop's thread. One that the other side closes goes at once, one that nobody takes for kIdleNs then: a firewall on the way may forget it
// without a word.
#pragma once

#include <cstddef>
#include <cstdint>
#include <list>
#include <memory>
#include <string>
#include <string_view>

#include "rpc/channel.h"
#include "rpc/loop.h"
#include "rpc/options.h"

namespace etcd::rpc {

class IdleConnections {
 public:
  static constexpr std::size_t kMost = 128;  // the one that was left first makes room
  static constexpr std::int64_t kIdleNs = 10 * kSecond;

  // `loop` must outlive it.
  explicit IdleConnections(Loop& loop) : loop_(loop), timer_([this] { close_old(); }) {}
  ~IdleConnections();
  IdleConnections(const IdleConnections&) = delete;
  IdleConnections& operator=(const IdleConnections&) = delete;

  // `place`: all that must be equal for a request to take it.
  void put(std::string place, std::unique_ptr<Channel> connection);
  // The one that was left there last; null if there is none.
  std::unique_ptr<Channel> take(std::string_view place);

  std::size_t size() const { return idle_.size(); }

 private:
  struct Idle {
    std::string place;
    std::unique_ptr<Channel> connection;
    std::int64_t until_ns;
  };
  using Position = std::list<Idle>::iterator;

  std::unique_ptr<Channel> remove(Position idle);
  void close_old();
  void start_timer();
  std::int64_t real_ns() const;

  Loop& loop_;
  std::list<Idle> idle_;  // in the order in which they were left
  Timer timer_;           // for the first
};

}  // namespace etcd::rpc
