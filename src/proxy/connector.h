// Connector: opens a TCP connection to "host:port". Host names are resolved on another thread.
//
// Owner: its creator, on the loop's thread. It calls the handler exactly once, never from within
// the constructor, unless it is destroyed first. The handler may destroy it.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/result.h"
#include "base/unique_function.h"
#include "rpc/dial.h"
#include "rpc/loop.h"
#include "rpc/socket_address.h"

namespace etcd::proxy {

using BlockingJob = base::UniqueFunction<void()>;
// Runs a job on a thread that may block.
using RunBlocking = std::function<void(BlockingJob)>;

class Connector {
 public:
  // The error reads like Go's: "dial tcp 127.0.0.1:1: connect: connection refused".
  using Handler = std::function<void(Result<std::unique_ptr<rpc::Channel>>)>;

  Connector(rpc::Loop& loop, const RunBlocking& run_blocking, std::string address, Handler handler);
  ~Connector() { *is_alive_ = false; }
  Connector(const Connector&) = delete;
  Connector& operator=(const Connector&) = delete;

  bool is_resolving() const { return !dial_; }

 private:
  void resolve(const RunBlocking& run_blocking);
  void dial(Result<std::vector<rpc::SocketAddress>> addresses);
  void finish(Result<std::unique_ptr<rpc::Channel>> outcome);

  rpc::Loop& loop_;
  const std::string address_;
  Handler handler_;
  std::optional<rpc::Dial> dial_;
  // The resolver's result may arrive after this object is gone.
  std::shared_ptr<bool> is_alive_ = std::make_shared<bool>(true);
};

}  // namespace etcd::proxy
