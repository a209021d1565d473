// Client: sends signed requests to one bucket, and retries them.
//
// Owner: the store; any thread may call it. An archive's objects never change, so its requests are
// safe to retry. A request that stalls is retried on a new connection with twice the timeout. A
// request that fails for another transient reason is retried after a backoff. The client adapts to
// its storage: it learns the storage's clock, its latency, and whether it needs virtual hosts.
#pragma once

#include <atomic>
#include <chrono>
#include <cstddef>
#include <map>
#include <string>
#include <string_view>

#include "base/result.h"
#include "s3/blocking_http.h"
#include "s3/credential_provider.h"
#include "s3/dependencies.h"
#include "s3/responses.h"
#include "s3/signature.h"
#include "s3/target.h"

namespace etcd::s3 {

struct RequestLimits {
  // AWS advises a retry after 2 s. The request fails when it stalls for the maximum.
  Duration min_stall_timeout = std::chrono::seconds(2);
  Duration max_stall_timeout = std::chrono::seconds(20);
  // An attempt that keeps making progress ends after this time.
  Duration total_timeout = std::chrono::hours(1);
  Duration first_backoff = std::chrono::milliseconds(200);  // It doubles with each retry.
  int max_retries = 5;                                      // Retries after a stall do not count.
  std::size_t max_object_bytes = std::size_t{512} << 20;    // Larger objects are not read.
};

class Client {
 public:
  struct Request {
    std::string_view permission;  // Messages say that the request needs it.
    std::string method = "GET";
    std::string key = {};                           // It is empty for the bucket itself.
    std::map<std::string, std::string> query = {};  // It is not encoded.
    rpc::HttpFields headers = {};                   // Their names are in lower case.
    std::string_view body = {};
    std::string body_sha256 = {};  // It may be empty if the body is.
    // If it is false, the request is retried only after the storage has certainly rejected it.
    bool is_repeatable = true;
  };
  struct Outcome {
    // Errors: those of explain(), BlockingHttp::call() and CredentialProvider::get().
    Result<BlockingHttp::Response> response;
    ErrorResponse rejection = {};  // Its status is 0 unless the storage has rejected the request.
  };

  // `target` must be complete. It and `dependencies` must outlive the client.
  Client(const Target& target, const Dependencies& dependencies, std::string ca_file,
         const RequestLimits& limits);

  // Makes a bad CA file an error before the first request. Errors: kInvalid.
  Status load_cas();
  Outcome send(const Request& request);
  void stop() { http_.stop(); }

 private:
  struct Attempt;

  Attempt attempt(const Request& request, Duration stall_timeout);
  BlockingHttp::Request signed_request(const Request& request, Endpoint endpoint,
                                       const Credentials& credentials) const;
  Endpoint endpoint() const;
  bool switch_to_virtual_host();
  void learn_latency(Duration longest_stall);

  const Target& target_;
  const RequestLimits limits_;
  SigningClock clock_;
  BlockingHttp http_;
  CredentialProvider credentials_;
  std::atomic<Duration> first_stall_timeout_;
  std::atomic<bool> needs_virtual_host_ = false;
};

}  // namespace etcd::s3
