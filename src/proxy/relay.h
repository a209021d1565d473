// Relay: copies bytes between two connections in both directions.
//
// A half-close is forwarded, and the other side may still answer. The relay reads from a side only
// after the other side has accepted the previous bytes. So it holds at most one buffer in each
// direction, and none while it is idle.
//
// Owner: its creator, on the loop's thread.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <span>
#include <string>
#include <string_view>

#include "rpc/channel.h"
#include "rpc/loop.h"

namespace etcd::proxy {

class Relay {
 public:
  // `on_end` is called once, when both sides have closed or one is broken. It may destroy the
  // relay. `scratch` may be shared by all relays of a loop.
  Relay(rpc::Loop& loop, std::unique_ptr<rpc::Channel> one, std::unique_ptr<rpc::Channel> other,
        std::span<char> scratch, std::function<void()> on_end);
  ~Relay();
  Relay(const Relay&) = delete;
  Relay& operator=(const Relay&) = delete;

 private:
  struct Side {
    std::unique_ptr<rpc::Channel> channel;
    std::string unsent = {};
    bool input_ended = false;
    bool output_ended = false;
    std::uint32_t interest = 0;  // Zero means that the loop does not watch the socket.
  };

  Side& opposite(Side& side) { return &side == &sides_[0] ? sides_[1] : sides_[0]; }
  void on_ready(Side& side, std::uint32_t events);
  bool copy_from(Side& from);
  bool write(Side& to, std::string_view bytes);
  void watch(Side& side);
  bool is_finished() const;

  rpc::Loop& loop_;
  Side sides_[2];
  std::span<char> scratch_;
  std::function<void()> on_end_;
};

}  // namespace etcd::proxy
