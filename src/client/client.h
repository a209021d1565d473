// Client: etcd from a C++ program.
//
//   etcd::client::EventLoop loop;
//   auto client = etcd::client::Client::open(loop, {.endpoints = {"127.0.0.1:2379"}});
//   auto put = (*client)->put("greeting", "hello");
//
// Requests are the structs of messages.h. call() waits for the response; start() returns at once.
// Both retry reads while servers are unavailable, but writes only if no server has started to
// execute them. A write that failed with Code::kUnavailable or kDeadlineExceeded may still have
// been executed.
//
// Use it on the thread of its loop, which must outlive it. Destroying a client cancels its requests
// without calling their callbacks.
#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "encoding.h"
#include "error.h"
#include "event_loop.h"
#include "messages.h"

namespace etcd::client {

class Core;

struct TlsFiles {
  std::string cert = {};            // the client's certificate; a PEM file like the next two
  std::string key = {};             // its private key
  std::string ca = {};              // the authorities to trust; empty: those of the system
  std::string server_name = {};     // the name in the servers' certificates; empty: the endpoint's
  bool is_wanted = false;           // use TLS even if no file is given
  bool skips_verification = false;  // accept any certificate; for tests only

  bool is_set() const {
    return is_wanted || skips_verification || !(cert + key + ca + server_name).empty();
  }
};

struct Options {
  // "host:port", "http://...", "https://...", "unix:path". The scheme of the first one decides
  // whether all connections use TLS. If it has none, they use TLS if `tls` sets anything.
  // Connections go through the proxy of HTTPS_PROXY, except to loopback and the hosts of NO_PROXY.
  std::vector<std::string> endpoints = {"127.0.0.1:2379"};
  TlsFiles tls = {};

  std::string user = {};
  std::string password = {};
  std::string token = {};  // replaces user and password

  std::chrono::nanoseconds request_timeout = std::chrono::seconds(5);  // of each request; 0: none
  // If no endpoint accepts connections for so long, requests fail before their timeout.
  std::chrono::nanoseconds patience = std::chrono::hours(1);
  std::chrono::nanoseconds keepalive_time = {};  // ping an idle connection after it; 0: never
  std::chrono::nanoseconds keepalive_timeout = std::chrono::seconds(20);
  std::size_t max_request_bytes = 2 * 1024 * 1024;
  std::size_t max_answer_bytes = 2'147'483'647;
  // True: requests go to all endpoints in turn. False: to one of them, as long as it responds.
  bool uses_all_endpoints = true;
  std::size_t first_endpoint = 0;  // gets the first request; modulo the number of endpoints
  // Runs a job on another thread, which must end before the loop is destroyed. Host names are
  // looked up there, so that a slow name service does not hold up the loop. Empty: on the loop's
  // thread.
  std::function<void(std::function<void()> job)> run_apart = {};
  // How long a request or stream waits for the client's first connection. Its own timeout begins
  // when that is established. 0: its own timeout includes the wait.
  std::chrono::nanoseconds connect_timeout = {};
};

struct CallOptions {
  std::optional<std::chrono::nanoseconds> timeout = {};  // replaces request_timeout; 0: none
};

class Client {
 public:
  // Reads the TLS files. The first request connects. Errors: kInvalidArgument for invalid options.
  static Result<std::unique_ptr<Client>> open(EventLoop& loop, const Options& options);
  ~Client();
  Client(const Client&) = delete;
  Client& operator=(const Client&) = delete;
  // Returns a client of the same servers with another user's token. It sends requests to one of
  // them, as long as it responds, and shares the TLS files that this one has read.
  std::unique_ptr<Client> with_token(std::string token) const;

  // Sends the request and waits for the response.
  template <typename Request>
  Result<typename Request::Response> call(const Request& request, const CallOptions& options = {});
  // Sends the request and returns. The loop calls `on_answer`.
  template <typename Request>
  void start(const Request& request,
             std::function<void(Result<typename Request::Response>)> on_answer,
             const CallOptions& options = {});
  // For requests with a stream of responses (RangeStreamRequest, SnapshotRequest): calls `take` for
  // each and waits for the last. `take` returns false to cancel the rest. There is no time limit
  // unless `options` sets one.
  template <typename Request>
  Result<void> read(const Request& request,
                    const std::function<bool(typename Request::Response&&)>& take,
                    const CallOptions& options = {});

  // Short forms of the most frequent calls.
  Result<std::optional<KeyValue>> get(std::string key);
  Result<std::vector<KeyValue>> get_prefix(std::string_view prefix);
  Result<PutResponse> put(std::string key, std::string value, std::int64_t lease = 0);
  Result<std::int64_t> del(std::string key);  // the number of deleted keys: 0 or 1

  // Logs in now instead of with the first request.
  Result<void> log_in(std::chrono::nanoseconds timeout);

  EventLoop& loop() { return loop_; }
  Core& core() { return *core_; }  // for watch.h, lease.h

 private:
  using Take = std::function<bool(std::string_view)>;  // returns false to cancel the rest
  using OnEnd = std::function<void(std::optional<Error>)>;
  struct Running;

  Client(EventLoop& loop, std::unique_ptr<Core> core, std::chrono::nanoseconds request_timeout);
  std::uint64_t start_encoded(const Method& method, std::string message,
                              std::chrono::nanoseconds timeout, Take take, OnEnd on_end);
  Result<void> wait_for(const Method& method, std::string message, std::chrono::nanoseconds timeout,
                        Take take);

  EventLoop& loop_;
  std::unique_ptr<Core> core_;
  const std::chrono::nanoseconds request_timeout_;
  std::unique_ptr<Running> running_;
};

namespace detail {

// Combines the status of a finished request with its decoded response.
template <typename Response>
Result<Response> answer_of(std::optional<Error> error, bool is_good, Response response) {
  if (error) return tl::unexpected<Error>(std::move(*error));
  if (!is_good) return tl::unexpected<Error>(Error{Code::kInternal, "malformed answer"});
  return response;
}

}  // namespace detail

template <typename Request>
Result<typename Request::Response> Client::call(const Request& request,
                                                const CallOptions& options) {
  typename Request::Response response;
  bool is_good = false;
  const auto done =
      wait_for(Request::kMethod, encode(request), options.timeout.value_or(request_timeout_),
               [&](std::string_view bytes) { return is_good = decode(bytes, response); });
  return detail::answer_of(done ? std::nullopt : std::optional(done.error()), is_good,
                           std::move(response));
}

template <typename Request>
void Client::start(const Request& request,
                   std::function<void(Result<typename Request::Response>)> on_answer,
                   const CallOptions& options) {
  struct Answer {
    typename Request::Response response;
    bool is_good = false;
  };
  auto answer = std::make_shared<Answer>();
  start_encoded(
      Request::kMethod, encode(request), options.timeout.value_or(request_timeout_),
      [answer](std::string_view bytes) {
        return answer->is_good = decode(bytes, answer->response);
      },
      [answer, on_answer = std::move(on_answer)](std::optional<Error> error) {
        on_answer(
            detail::answer_of(std::move(error), answer->is_good, std::move(answer->response)));
      });
}

template <typename Request>
Result<void> Client::read(const Request& request,
                          const std::function<bool(typename Request::Response&&)>& take,
                          const CallOptions& options) {
  bool is_good = true;
  const auto done =
      wait_for(Request::kMethod, encode(request),
               options.timeout.value_or(std::chrono::nanoseconds(0)), [&](std::string_view bytes) {
                 typename Request::Response response;
                 is_good = decode(bytes, response);
                 return is_good && take(std::move(response));
               });
  if (done && !is_good) return tl::unexpected<Error>(Error{Code::kInternal, "malformed answer"});
  return done;
}

}  // namespace etcd::client
