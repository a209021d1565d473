// SharedClient: a client that all threads of a program can share.
//
//   auto etcd = etcd::client::SharedClient::open({.endpoints = {"127.0.0.1:2379"}});
//   auto put = etcd->put("greeting", "hello").get();
//
// Each function starts an operation and returns a Call (call.h). Reads are retried while servers
// are unavailable, writes only if no server has started to execute them. Calls that are in flight
// at the same time may be executed in any order.
//
// The client has one thread for I/O and one for callbacks, so a slow callback delays neither
// responses to other threads nor the renewal of leases. Copies share both, and the connections.
// The client closes when its last copy and all its sessions, streams and caches are destroyed,
// which any thread may do. Unless a callback does it, that waits for the remaining callbacks.
#pragma once

#include <concepts>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "call.h"
#include "client.h"
#include "keys.h"
#include "stream.h"
#include "txn.h"

namespace etcd::client {

namespace detail {
class ClientHandle;
}

struct ListOptions {
  std::int64_t page_size = 1000;  // This many keys are read with one request.
  std::int64_t revision = 0;      // 0 is the newest revision.
  bool keys_only = false;
};

struct Page {
  struct Cursor {
    Keys keys;
    ListOptions options;
  };

  std::vector<KeyValue> kvs = {};   // They are sorted by key.
  std::int64_t revision = 0;        // To follow the keys, watch from the revision after it.
  std::optional<Cursor> next = {};  // It is empty on the last page.
};

enum class WatchFilter : std::uint8_t { kAll, kPutsOnly, kDeletesOnly };

struct WatchOptions {
  std::int64_t start_revision = 0;  // 0 begins with the next change.
  WatchFilter filter = WatchFilter::kAll;
  bool prev_kv = false;
  bool progress_notify = false;  // An idle watch gets responses without events.
};

// A request of messages.h that has one response. Client::read() is for the other two.
template <typename Request>
concept UnaryRequest = requires {
  Request::kMethod;
}
&&!std::same_as<Request, SnapshotRequest> && !std::same_as<Request, RangeStreamRequest>;

class SharedClient {
 public:
  // Reads the TLS files. The first request connects. Errors: kInvalidArgument for invalid options;
  // kResourceExhausted if the process cannot get the descriptors or threads that a client needs.
  // Here a keepalive_time of 0 means 10 s; nanoseconds::max() turns the pings off.
  static Result<SharedClient> open(const Options& options);

  template <UnaryRequest Request>
  Call<typename Request::Response> call(const Request& request,
                                        const CallOptions& options = {}) const;

  Call<std::optional<KeyValue>> get(std::string key) const;
  Call<PutResponse> put(std::string key, std::string value, std::int64_t lease = 0) const;
  // The result is the number of deleted keys.
  Call<std::int64_t> del(const Keys& keys) const;
  Call<TxnResponse> commit(const Txn& txn) const;

  // Reads all keys at one revision, with a request for each page, and returns them as one page.
  // Errors: kCompacted if that revision is compacted before the last page.
  Call<Page> list(Keys keys, ListOptions options = {}) const;
  // These two do the same page by page, for ranges that should not be in memory at once.
  Call<Page> first_page(Keys keys, ListOptions options = {}) const;
  Call<Page> next_page(Page::Cursor cursor) const;

  // Finishes when the server has created the watch, so the stream has every later change. Each
  // revision comes completely, once and in order, also after lost connections. The changes for a
  // slow reader wait on the server. If they are compacted there, the stream ends with kCompacted.
  // A watch does not notice that the cluster was restored from a backup
  // (docs/reference/cpp-client.md).
  Call<Stream<WatchResponse>> watch(const Keys& keys, WatchOptions options = {}) const;

  // Closes the client for all its copies. Calls and streams fail with kClientClosed. Sessions and
  // locks are lost, and their leases expire after their TTL.
  void close() const;

  // These two are internal to the library.
  explicit SharedClient(std::shared_ptr<detail::ClientHandle> handle);
  const std::shared_ptr<detail::ClientHandle>& handle() const { return handle_; }

 private:
  // Finishes the call with the decoded response. Returns false if the response is malformed.
  using Deliver = bool (*)(detail::CallState& state, std::string_view response);

  const std::shared_ptr<detail::JobThread>& callbacks() const;
  void start(const Method& method, std::string message, const CallOptions& options,
             std::shared_ptr<detail::CallState> state, Deliver deliver) const;

  std::shared_ptr<detail::ClientHandle> handle_;
};

template <UnaryRequest Request>
Call<typename Request::Response> SharedClient::call(const Request& request,
                                                    const CallOptions& options) const {
  using Response = typename Request::Response;
  Call<Response> started(std::make_shared<detail::Outcome<Response>>(callbacks()));
  start(Request::kMethod, encode(request), options, started.state(),
        [](detail::CallState& state, std::string_view bytes) {
          Result<Response> response;
          if (!decode(bytes, *response)) return false;
          static_cast<detail::Outcome<Response>&>(state).finish(std::move(response));
          return true;
        });
  return started;
}

}  // namespace etcd::client
