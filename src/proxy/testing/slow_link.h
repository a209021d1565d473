// SlowLink: relays one TCP connection to a server at no more than 2 MB/s in each direction.
#pragma once

#include <gtest/gtest.h>
#include <sys/socket.h>

#include <array>
#include <chrono>
#include <memory>
#include <string>
#include <utility>

#include "proxy/connector.h"
#include "proxy/timing.h"
#include "rpc/listener.h"

namespace etcd::proxy::testing {

class SlowLink {
 public:
  // `server` is a numeric address.
  SlowLink(rpc::Loop& loop, const std::string& server)
      : loop_(loop), connector_(loop, {}, server, [this](auto connected) {
          server_ = std::move(connected).value();
          step();
        }) {
    // With a small buffer, the client's output waits in its own socket, as on a real link.
    const int bytes = 32 * 1024;
    EXPECT_EQ(setsockopt(listener_.fd(), SOL_SOCKET, SO_RCVBUF, &bytes, sizeof bytes), 0);
    EXPECT_TRUE(listener_.listen());
  }
  const std::string& address() const { return listener_.address(); }

 private:
  void step() {
    start_timer(loop_, timer_, std::chrono::milliseconds(2));
    if (!client_) {
      bool out_of_descriptors = false;
      auto accepted = listener_.accept(out_of_descriptors);
      if (!accepted.socket.is_open()) return;
      client_ = rpc::socket_channel(std::move(accepted.socket));
    }
    copy(*client_, *server_);
    copy(*server_, *client_);
  }
  // Both ends read all the time, so a write never blocks.
  static void copy(rpc::Channel& from, rpc::Channel& to) {
    std::array<char, 4096> buffer{};
    const iovec piece{buffer.data(), from.read(buffer).bytes};
    if (piece.iov_len > 0) (void)to.write({&piece, 1});
  }

  rpc::Loop& loop_;
  rpc::Listener listener_ = *rpc::Listener::bind("127.0.0.1:0");
  std::unique_ptr<rpc::Channel> client_;
  std::unique_ptr<rpc::Channel> server_;
  rpc::Timer timer_{[this] { step(); }};
  Connector connector_;
};

}  // namespace etcd::proxy::testing
