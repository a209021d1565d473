// The test fixture of this module: variables, files, a clock and a log of the test's own, and a
// store that can reach nothing but loopback.
#pragma once

#include <gtest/gtest.h>

#include <atomic>
#include <fstream>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <string>
#include <vector>

#include "base/testing/kept_lines.h"
#include "base/url.h"
#include "s3/store.h"
#include "s3/testing/mock_server.h"
#include "tls/testing/authority.h"

namespace etcd::s3::testing {

using namespace std::chrono_literals;

// Whether the test program runs in a network namespace of its own; see network_test.cc.
bool has_own_network();

// Resolves 127.0.0.1 and the names below .test to loopback, without DNS, and rejects all others.
inline Result<std::vector<rpc::SocketAddress>> resolve_to_loopback(const std::string& address) {
  TRY_ASSIGN(const base::HostPort parts, base::split_host_port(address));
  if (parts.host == "127.0.0.1" || parts.host.ends_with(".test"))
    return rpc::look_up("127.0.0.1:" + parts.port);
  ADD_FAILURE() << "a test wants to connect to " << address;
  return fail(Errc::kUnsupported, "tests connect only to loopback");
}

inline ::testing::AssertionResult succeeds(const Status& status) {
  if (status) return ::testing::AssertionSuccess();
  return ::testing::AssertionFailure() << describe(status.error());
}

template <typename T>
::testing::AssertionResult fails(const Result<T>& result, Errc code, const std::string& text) {
  if (result) return ::testing::AssertionFailure() << "it succeeds";
  const Error& error = result.error();
  if (error.code == code && error.detail.find(text) != std::string::npos)
    return ::testing::AssertionSuccess();
  return ::testing::AssertionFailure() << static_cast<int>(error.code) << ": " << error.detail;
}

// The system's clock with offsets that any thread may change.
class ShiftedClock : public base::Clock {
 public:
  std::int64_t monotonic_ns() override {
    return base::system_clock().monotonic_ns() + monotonic_offset_ns;
  }
  std::int64_t wall_ns() override { return base::system_clock().wall_ns() + wall_offset_ns; }

  std::atomic<std::int64_t> monotonic_offset_ns = 0;
  std::atomic<std::int64_t> wall_offset_ns = 0;
};

// A mock that responds at once and records its requests.
class RecordingServer {
 public:
  using Handler = std::function<rpc::HttpResponse(const rpc::HttpRequest&)>;

  explicit RecordingServer(Handler handler, std::shared_ptr<const rpc::TlsListen> tls = nullptr)
      : server_(
            [this, handler = std::move(handler)](const rpc::HttpRequest& request,
                                                 rpc::HttpResponder responder) {
              std::unique_lock lock(mutex_);
              requests_.push_back(request);
              lock.unlock();
              std::move(responder).respond(handler(request));
            },
            std::move(tls)) {}

  std::string url() const { return "http://" + server_.address(); }
  std::string port() const { return server_.port(); }
  std::size_t count() const {
    const std::lock_guard lock(mutex_);
    return requests_.size();
  }
  rpc::HttpRequest request(std::size_t number) const {
    const std::lock_guard lock(mutex_);
    return requests_.at(number);
  }
  rpc::HttpRequest last() const { return request(count() - 1); }

 private:
  mutable std::mutex mutex_;
  std::vector<rpc::HttpRequest> requests_;
  MockServer server_;
};

class Fixture : public ::testing::Test {
 protected:
  Fixture() {
    variables_["AWS_SHARED_CREDENTIALS_FILE"] = folder_.path("credentials");
    variables_["AWS_CONFIG_FILE"] = folder_.path("config");
  }

  // Returns the file's path.
  std::string write(const std::string& name, const std::string& text) {
    std::ofstream(folder_.path(name)) << text;
    return folder_.path(name);
  }
  void set_keys() {
    variables_["AWS_ACCESS_KEY_ID"] = "KEY";
    variables_["AWS_SECRET_ACCESS_KEY"] = "static-secret";
  }
  void open(const std::string& url, const std::string& options = {}) {
    const auto target = parse_target("s3://bucket/etcd?region=here&endpoint=" + url + options);
    store_ = S3Store::open(target.value(), dependencies_, limits_).value();
  }
  void serve(RecordingServer::Handler handler, const std::string& options = {}) {
    storage_ = std::make_unique<RecordingServer>(std::move(handler));
    open(storage_->url(), options);
  }

  tls::testing::TemporaryFolder folder_;
  std::map<std::string, std::string> variables_;
  std::unique_ptr<base::FileSystem> files_ = base::posix_file_system();
  Environment environment_{[this](const char* name) {
                             const auto found = variables_.find(name);
                             return found == variables_.end() ? nullptr : found->second.c_str();
                           },
                           *files_};
  ShiftedClock clock_;
  base::KeptLog log_;
  Dependencies dependencies_{environment_, clock_, log_.logger, resolve_to_loopback};
  // A busy machine must not cause retries.
  Limits limits_{
      .request = {.min_stall_timeout = 1h, .max_stall_timeout = 1h, .first_backoff = 1ms}};
  std::unique_ptr<RecordingServer> storage_;
  std::unique_ptr<archive::Store> store_;
};

}  // namespace etcd::s3::testing
