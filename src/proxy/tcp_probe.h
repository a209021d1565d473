// TcpProbe: checks whether the process that listens on a port is running.
//
// A successful connect proves little, because the kernel accepts connections for a frozen process.
// So the probe half-closes its connection and waits for the server to close the other half. It
// sends no bytes, and therefore works with and without TLS.
//
// Owner: its creator, on the loop's thread. It calls the handler exactly once, never from within
// the constructor, unless it is destroyed first. The handler may destroy it.
#pragma once

#include <functional>
#include <memory>
#include <string>

#include "base/result.h"
#include "proxy/connector.h"
#include "rpc/loop.h"

namespace etcd::proxy {

class TcpProbe {
 public:
  // Errors: those of Connector, and kTimeout if the server does not react within five seconds.
  using Handler = std::function<void(const Status&)>;

  TcpProbe(rpc::Loop& loop, const RunBlocking& run_blocking, std::string address, Handler handler);
  ~TcpProbe();
  TcpProbe(const TcpProbe&) = delete;
  TcpProbe& operator=(const TcpProbe&) = delete;

  bool is_resolving() const { return connector_.is_resolving(); }

 private:
  void on_connected(Result<std::unique_ptr<rpc::Channel>> connected);
  void finish(const Status& outcome);
  void close();

  rpc::Loop& loop_;
  Handler handler_;
  std::unique_ptr<rpc::Channel> channel_;
  rpc::Timer timeout_;
  Connector connector_;
};

}  // namespace etcd::proxy
