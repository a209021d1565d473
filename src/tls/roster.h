// Roster: the certificates that have connected through one Context, and the handshakes that it has
// rejected. It closes the connections of a certificate that gets revoked. Internal to tls/.
//
// Owner: a Context, and each session that it lists. Any thread, but add() and judge_again() must
// not run at the same time.
// Invariants: a socket is listed only while it is open; each standing follows from the files of the
// last call; at most kMaxDeparted certificates without a connection and kMaxRejected rejected ones
// are kept, and the oldest go first.
#pragma once

#include <chrono>
#include <cstddef>
#include <list>
#include <map>
#include <memory>
#include <mutex>
#include <set>
#include <string>
#include <tuple>
#include <utility>

#include "base/clock.h"
#include "base/log.h"
#include "tls/census.h"
#include "tls/loaded.h"

namespace etcd::tls {

class Roster : public std::enable_shared_from_this<Roster> {
 public:
  static constexpr std::size_t kMaxDeparted = 1024;
  static constexpr std::size_t kMaxRejected = 256;
  // A daily job stays listed between its runs.
  static constexpr std::chrono::hours kKeepDeparted{25};
  static constexpr std::chrono::hours kKeepRejected{1};
  // After a longer pause, the count of rejections begins anew. gRPC retries every two minutes.
  static constexpr std::chrono::minutes kMaxRetryPause{5};

  // `shown_by` is the other end. `clock` and `logger` must outlive the calls of the Context.
  Roster(Role shown_by, base::Clock& clock, base::Logger& logger)
      : shown_by_(shown_by), clock_(clock), logger_(logger) {}

  struct Connection {
    int socket = -1;
    std::string host;
    const Certificate& certificate;
    std::shared_ptr<const ShownChain> chain;
  };
  // The connection is listed until the result is destroyed, which must precede closing the socket.
  std::shared_ptr<void> add(Connection connection, const Loaded& files);
  void judge_again(const Loaded& files);
  void add_rejected(const std::string& host, const Certificate& shown, Rejection cause);
  void add_to(Census& census) const;

 private:
  using Key = std::pair<std::string, std::string>;  // The host and the fingerprint.
  struct Entry {
    AcceptedCertificate accepted;
    std::shared_ptr<const ShownChain> chain;
    std::set<int> sockets = {};
    std::int64_t left_ms = 0;
    std::list<Key>::iterator place = {};  // In departed_, if there is no socket.
  };

  std::int64_t now_ms() const { return clock_.wall_ns() / 1'000'000; }
  void remove(const Key& key, int socket);
  void close_if_revoked(const Entry& entry) const;

  const Role shown_by_;
  base::Clock& clock_;
  base::Logger& logger_;

  mutable std::mutex mutex_;  // It guards what follows, and is not held during a verification.
  std::map<Key, Entry> entries_;
  std::list<Key> departed_;  // The oldest is first.
  std::map<std::tuple<std::string, std::string, Rejection>, RejectedHandshakes> rejected_;
};

}  // namespace etcd::tls
