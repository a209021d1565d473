// SpaceMeter: measures the member's volumes, and publishes their level. While the WAL's volume is
// tight, it keeps the WAL short: small segments, a raft snapshot after each, and no old ones.
//
// Owner: the disk thread, which steps it after DiskStage. It measures by time and by the bytes that
// the WAL has taken, so a volume with much space is seldom asked.
#pragma once

#include <chrono>
#include <cstdint>
#include <deque>
#include <functional>
#include <optional>
#include <string>

#include "base/file.h"
#include "base/log.h"
#include "node/board.h"
#include "node/disk_space/reserve.h"
#include "node/disk_space/space_rule.h"
#include "node/inboxes.h"
#include "wal/wal.h"

namespace etcd::node {

class SpaceMeter {
 public:
  using Duration = std::chrono::nanoseconds;
  // Returns nothing if the volume has no size, or does not answer.
  using Measure = std::function<std::optional<VolumeSpace>()>;
  struct Options {
    Measure data = {};  // It counts the reserve as free. If it is empty, the meter does nothing.
    Measure wal = {};   // It is set if the WAL has a volume of its own.
    bool data_copies_on_write = false;
    std::function<void()> on_wal_shortened = [] {};
  };
  // All must outlive the object.
  struct Dependencies {
    base::FileSystem& files;
    wal::Wal& wal;
    std::string spare_log;  // See make_room().
    Reserve& reserve;
    Inboxes& inboxes;
    Board& board;
    std::function<void()> propose_nothing;
    base::Logger& logger;
  };

  // `was_full` says that the alarm was up when the last run ended.
  SpaceMeter(Options options, bool was_full, Dependencies dependencies);

  // Blocks for the disk. Returns when to call it again, or Duration::max().
  Duration step(Duration now, bool wal_waits);

 private:
  struct Written {
    LogIndex last_index;
    std::uint64_t bytes = 0;  // This is Wal::bytes_written() after that entry.
  };

  void note_writes();
  std::optional<SpaceUse> measure(bool wal_waits) const;
  void fill_reserve(const SpaceUse& use);
  void fit_wal(const SpaceUse& use, bool is_tight);
  void recycle_segments(Duration now);
  void publish(const SpaceUse& use, const SpaceLevel& level);

  Options options_;
  Dependencies with_;
  SpaceLevel level_;
  bool has_own_reserve_ = false;
  Duration due_{};
  Duration next_proposal_{};
  std::uint64_t due_bytes_ = 0;
  std::uint64_t purged_below_ = 0;  // This is a segment's sequence number.
  std::deque<Written> unapplied_;
  std::uint64_t applied_bytes_ = 0;
};

}  // namespace etcd::node
