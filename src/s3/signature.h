// AWS Signature Version 4, and the clock that requests are signed with.
#pragma once

#include <atomic>
#include <cstdint>
#include <string>
#include <string_view>

#include "base/clock.h"
#include "rpc/http.h"
#include "s3/credentials.h"

namespace etcd::s3 {

struct UnsignedRequest {
  std::string method = {};
  std::string host = {};
  std::string path = {};         // It is percent-encoded, as it is sent.
  std::string query = {};        // It is encoded and sorted, without the question mark.
  rpc::HttpFields headers = {};  // All are signed. Their names are in lower case.
  std::string body_sha256 = {};  // 32 bytes
};

struct SignatureScope {
  std::string service = "s3";
  std::string region = {};
  std::int64_t time_ms = 0;  // It counts from 1970.
};

// Returns the request's headers and those that authenticate it. The HTTP client adds Host.
rpc::HttpFields sign(const UnsignedRequest& request, const Credentials& credentials,
                     const SignatureScope& scope);

// Returns the value of the x-amz-date header: "20130524T000000Z".
std::string request_time(std::int64_t time_ms);

// The local clock, corrected by the Date header of a server that has rejected a request. Any thread
// may use it.
class SigningClock {
 public:
  explicit SigningClock(base::Clock& local) : local_(local) {}

  std::int64_t now_ms() const { return local_.wall_ns() / 1'000'000 + offset_ms_; }
  // Adopts `http_date` and returns true if it differs enough to be the reason for the rejection.
  bool correct(std::string_view http_date);

 private:
  base::Clock& local_;
  std::atomic<std::int64_t> offset_ms_ = 0;
};

}  // namespace etcd::s3
