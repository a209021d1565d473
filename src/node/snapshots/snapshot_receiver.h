// SnapshotReceiver: receives the db that travels beside a leader's snapshot. The bytes go to a
// temporary file. Once the file is complete, checked and durable, it gets the name under which the
// installation looks for it (apply/snapshot.h). So raft never hears of a snapshot without a db.
//
// Owner: the thread that receives; blocks for the disk. Errors: kIo, kNoSpace; kCorrupt and
// kUnsupported if the db does not fit the snapshot; kNotLeader if its leader was replaced. A
// receiver that is destroyed before finish() removes its file; after a power loss the next start
// removes it.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <string_view>

#include "apply/snapshot.h"
#include "base/clock.h"
#include "base/file.h"
#include "base/result.h"
#include "bolt/db.h"
#include "node/metrics.h"
#include "raft/types.h"

namespace etcd::node {

class SnapshotReceiver {
 public:
  struct Options {
    std::string snap_folder;
    bolt::Options db;
    apply::LoadState load;
    std::uint64_t number = 0;  // differs from the number of every other receiver
    ReceivedDbMetrics metrics = {};
    // Says whether raft would ignore the snapshot, since its leader was replaced. The db would only
    // take the space that the next leader's snapshot needs.
    std::function<bool()> is_outdated = [] { return false; };
    // Says whether to keep the db, which is at this index. If not, the db of another copy of the
    // snapshot stays.
    std::function<bool(LogIndex db)> wanted = [](LogIndex) { return true; };
    // Gets the db and its state once the db has its name, so that it need not be read again.
    std::function<void(apply::ReceivedDb received)> keep = [](apply::ReceivedDb) {};
    std::function<void(const Error& error)> write_failed = [](const Error&) {};
    // Called by finish() with its result.
    std::function<void(const Status& outcome)> finished = [](const Status&) {};
    std::string path = {};  // If it is not empty, the db gets this name instead of the usual one.
  };

  // All must outlive the receiver.
  static Result<std::unique_ptr<SnapshotReceiver>> begin(base::FileSystem& files, const Options& options, const raft::SnapshotMetadata& metadata,
                                                         base::Clock& clock);
  ~SnapshotReceiver();
  SnapshotReceiver(const SnapshotReceiver&) = delete;
  SnapshotReceiver& operator=(const SnapshotReceiver&) = delete;

  // Appends the next bytes of the db.
  Status write(std::string_view bytes);
  // Called after the last bytes. After success the db is durable under its name, and raft may get
  // the message.
  Status finish();

 private:
  SnapshotReceiver(base::FileSystem& files, const Options& options, const raft::SnapshotMetadata& metadata, base::Clock& clock);
  Status check_leader() const;
  Status make_durable();
  Status take_name();

  base::FileSystem& files_;
  Options options_;
  raft::SnapshotMetadata metadata_;
  base::Clock& clock_;
  std::int64_t begun_ns_;
  std::string path_;
  std::unique_ptr<base::File> file_;  // null once the db has its name
  std::uint64_t written_ = 0;
  std::uint64_t written_back_ = 0;  // bytes that are on the disk, or on their way to it
};

}  // namespace etcd::node
