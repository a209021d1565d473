// WalRenewal: makes a running member independent of WAL segments that are damaged.
//
// The member still has everything in memory or in its db. So the WAL continues in a new segment,
// the member takes a raft snapshot of an entry in that segment, and the older segments are removed.
// If no client writes, the renewal proposes requests that change nothing to get such an entry.
// Until it has finished, a start would refuse the WAL.
//
// Owner: Scrub, on the flush thread.
#pragma once

#include <cstdint>
#include <functional>
#include <string>

#include "base/file.h"
#include "base/result.h"
#include "node/board.h"
#include "node/inboxes.h"
#include "wal/segment.h"

namespace etcd::node {

class WalRenewal {
 public:
  // All must outlive the object.
  struct Dependencies {
    base::FileSystem& files;
    std::string wal_folder;
    Inboxes& inboxes;
    Board& board;
    std::function<wal::Position()> wal_end;  // It is DiskStage::durable_end().
    std::function<void()> propose_nothing;
  };

  // Segments up to the one with `last_damaged` as its sequence number may be damaged.
  WalRenewal(const Dependencies& dependencies, std::uint64_t last_damaged);

  // Call it now and then, also after an error. Returns true once those segments are gone.
  Result<bool> step();

 private:
  const Dependencies& with_;
  std::uint64_t last_damaged_;
};

}  // namespace etcd::node
