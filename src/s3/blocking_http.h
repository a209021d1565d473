// BlockingHttp: HTTP requests that block the calling thread.
//
// Owner: the client. Any thread may call. Each call in flight has an event loop to itself, which
// keeps the connection open for a later call.
#pragma once

#include <chrono>
#include <condition_variable>
#include <cstddef>
#include <list>
#include <memory>
#include <mutex>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/result.h"
#include "rpc/fetch.h"
#include "rpc/http.h"
#include "rpc/idle_connections.h"
#include "rpc/loop.h"
#include "rpc/proxy_choice.h"
#include "s3/dependencies.h"
#include "s3/endpoint.h"
#include "tls/context.h"

namespace etcd::s3 {

using Duration = std::chrono::nanoseconds;

class BlockingHttp {
 public:
  struct Request {
    std::string method = "GET";
    Endpoint endpoint = {};
    rpc::HttpFields headers = {};
    std::string_view body = {};
    bool bypasses_proxy = false;  // The server is local to this machine or pod.
  };
  struct Limits {
    // A request fails if no byte is acknowledged or received for this long. After the upload of a
    // large body the server gets this time once more for each 2 MiB.
    Duration stall_timeout;
    Duration total_timeout;
    std::size_t max_response_bytes;
  };
  struct Response : rpc::Fetched {
    Duration longest_stall = {};  // A shorter stall_timeout would have failed the request.

    bool is_success() const { return status / 100 == 2; }
    std::string_view header(std::string_view name) const { return fields.find(name).value_or(""); }
  };

  // `dependencies` must outlive it. If `ca_file` is empty, the system's CAs are trusted.
  BlockingHttp(const Dependencies& dependencies, std::string ca_file)
      : dependencies_(dependencies), ca_file_(std::move(ca_file)) {}

  // Loads the CAs on its first call. Errors: kInvalid.
  Result<std::shared_ptr<tls::Context>> tls_context();
  // Errors: kIo, kRefused, kTimeout, kStopped; kUnsupported if the response is too large; those of
  // tls_context() and ProxyChoice.
  Result<Response> call(const Request& request, const Limits& limits);
  // Errors: kStopped, as soon as stop() is called.
  Status sleep(Duration time);
  // Cancels the calls in flight and all later ones. A name lookup cannot be cancelled.
  void stop();

 private:
  struct Slot {
    explicit Slot(base::Clock& clock) : loop(clock) {}
    rpc::Loop loop;
    rpc::IdleConnections connections{loop};
  };

  Slot& take_slot();
  bool is_stopped();
  Result<Response> call_in(Slot& slot, const Request& request, const Limits& limits);

  const Dependencies& dependencies_;
  const std::string ca_file_;
  const rpc::ProxyChoice proxies_ =
      rpc::ProxyChoice::from_environment(dependencies_.environment.variable);

  std::mutex tls_mutex_;  // It guards tls_, whose files stop() must not wait for.
  std::shared_ptr<tls::Context> tls_;

  std::mutex mutex_;  // It guards the members below.
  std::condition_variable stopping_;
  bool is_stopped_ = false;
  std::list<Slot> slots_;  // Each call in flight has one, and leaves it for the next.
  std::vector<Slot*> free_slots_;
};

}  // namespace etcd::s3
