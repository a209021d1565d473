// WithServer: a test that has its own server, the program that ETCD_BINARY names.
#pragma once

#include <gtest/gtest.h>
#include <sys/types.h>

#include <chrono>
#include <functional>
#include <optional>
#include <stdexcept>
#include <string>
#include <utility>

#include "client/shared_client.h"
#include "tests/e2e/client/relay.h"

namespace etcd::client::testing {

using namespace std::chrono_literals;

// Tests wait this long for something that must happen. It is reached only if they fail.
inline constexpr std::chrono::seconds kTestTimeout{30};

template <typename T>
T must(Result<T> result) {
  if (!result) throw std::runtime_error(result.error().text());
  if constexpr (!std::is_void_v<T>) return std::move(*result);
}
template <typename T>
T must(const Call<T>& call) {
  return must(call.get_for(kTestTimeout));
}
// Returns nothing if there is no error.
template <typename T>
std::optional<ErrorKind> failure_of(const Result<T>& result) {
  return result ? std::nullopt : std::optional(result.error().kind());
}
template <typename T>
std::optional<ErrorKind> failure_of(const Call<T>& call) {
  if (!call.wait_for(kTestTimeout)) throw std::runtime_error("the call does not finish");
  return failure_of(call.get());
}

bool eventually(const std::function<bool()>& condition);

class ServerProcess {
 public:
  ServerProcess();
  ~ServerProcess();

  // Starts again without any data.
  void reset();
  // Starts again from a copy of its data, as another cluster.
  void restore();
  const std::string& folder() const { return folder_; }
  std::string socket() const { return folder_ + "/localhost:2379"; }

 private:
  void start();
  void kill();

  std::string folder_;
  pid_t pid_ = 0;
};

class WithServer : public ::testing::Test {
 protected:
  WithServer();

  SharedClient connect(Options options = {}) const;
  // The relay is started by the first of these two.
  SharedClient connect_through_relay(Options options = {});
  Relay& relay();
  // The client's calls go through the relay, until its second endpoint is started.
  SharedClient connect_to_relay_and_second();
  void start_second() const;

  std::size_t count_keys(std::string_view prefix) const;
  void compact() const;

  ServerProcess server_;
  std::optional<Relay> relay_;
  const SharedClient etcd_ = connect();
};

}  // namespace etcd::client::testing
