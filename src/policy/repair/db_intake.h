// DbIntake: receives the db that a repairing member has asked another member for.
//
// Owner: Starter or DbSupply; it must outlive its receivers. Any thread may call it. One db is
// received at a time, and only after expect(). It ends up at Paths::new_db().
#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "node/peers/ask_peer.h"
#include "node/snapshots/snapshot_receiver.h"
#include "node/start/recovery.h"
#include "node/transport.h"

namespace etcd::policy {

class DbIntake {
 public:
  // Says why the state in a received db must not be taken.
  using Check = std::function<Status(const apply::StateMachine& received)>;

  // The references must outlive it.
  DbIntake(base::FileSystem& files, const node::StartOptions& start, base::Clock& clock,
           Check check = {})
      : files_(files), start_(start), clock_(clock), check_(std::move(check)) {}

  // A source has been asked.
  void expect();
  // Returns true while a db is expected or arriving, and has not stalled.
  bool is_busy() const;
  Result<std::unique_ptr<node::SnapshotReceiver>> begin_receiving(
      const raft::SnapshotMetadata& metadata);
  // Returns success once a db is checked and durable, or why its reception has failed; each once.
  std::optional<Status> take();
  // No db is expected any more.
  void cancel();

 private:
  bool keep_waiting_for(std::uint64_t reception);
  void end_reception(std::uint64_t reception, const Status& outcome);
  // The caller of these two holds the mutex.
  void extend_deadline(std::chrono::nanoseconds timeout);
  bool is_waiting() const;

  base::FileSystem& files_;
  const node::StartOptions& start_;
  base::Clock& clock_;
  Check check_;
  mutable std::mutex mutex_;
  std::chrono::nanoseconds deadline_ = {};
  std::uint64_t receptions_ = 0;
  std::weak_ptr<void> receiver_;  // It expires with the latest receiver.
  bool has_begun_ = false;
  std::optional<Status> outcome_;
};

// Asks the member at `urls` to send its db to the registered peer URL of `ids.member`.
inline void request_db(const node::AskPeer& ask, std::vector<std::string> urls,
                       const wal::Metadata& ids) {
  ask({.urls = std::move(urls),
       .method = "POST",
       .target = std::string(node::kDbRequestPath),
       .cluster = ids.cluster,
       .sender = ids.member},
      [](const Result<node::PeerResponse>&) {});
}

}  // namespace etcd::policy
