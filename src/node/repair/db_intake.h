// DbIntake: receives the db that a repairing member has asked another member for.
//
// Owner: Repairer, on its worker's thread; it must outlive its receivers. One db is received at a
// time, and only after expect().
#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "node/recovery.h"
#include "node/snapshot_receiver.h"

namespace etcd::node {

class DbIntake {
 public:
  struct NewDb {
    std::string path;
    LogIndex index;
  };

  // All must outlive it.
  DbIntake(base::FileSystem& files, const StartOptions& start, std::string snap_folder,
           base::Clock& clock)
      : files_(files), start_(start), snap_folder_(std::move(snap_folder)), clock_(clock) {}

  // A source has been asked.
  void expect();
  // Returns true while a db is expected or arriving, and has not stalled.
  bool is_busy() const;
  Result<std::unique_ptr<SnapshotReceiver>> begin_receiving(const raft::SnapshotMetadata& metadata);
  // Returns the checked and durable db, or why its reception has failed; each of them once.
  std::optional<Result<NewDb>> take() { return std::exchange(outcome_, std::nullopt); }
  // No db is expected any more.
  void cancel() { deadline_ = {}; }

 private:
  void extend_deadline(std::chrono::nanoseconds timeout);

  base::FileSystem& files_;
  const StartOptions& start_;
  std::string snap_folder_;
  base::Clock& clock_;
  std::chrono::nanoseconds deadline_ = {};
  std::uint64_t receptions_ = 0;
  std::weak_ptr<void> receiver_;  // It expires with the latest receiver.
  bool has_begun_ = false;
  std::optional<Result<NewDb>> outcome_;
};

}  // namespace etcd::node
