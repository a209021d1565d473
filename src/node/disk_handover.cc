#include "node/disk_handover.h"

#include <algorithm>
#include <utility>

namespace etcd::node {

namespace {

// Such a batch may also repeat an acknowledgement. Only a leader that has lost the first
// acknowledgement waits for the second.
bool can_wait(const raft::PersistBatch& batch) {
  const auto is_acknowledgement = [](const raft::Message& message) {
    return std::holds_alternative<raft::AppendAccepted>(message.body);
  };
  return batch.hard_state && !batch.must_sync &&
         std::ranges::all_of(batch.then_send, is_acknowledgement);
}

bool changes_members(const raft::Entry& entry) {
  return entry.type != raft::EntryType::kNormal;
}

}  // namespace

void hand_to_disk(Inbox<DiskInput>& disk, raft::Output& output) {
  if (output.persist && can_wait(*output.persist)) {
    disk.push_quietly(std::move(*output.persist));
  } else if (output.persist) {
    disk.push(std::move(*output.persist));
  }
  // A member that restarts without the commit index of a removal may lack a quorum for ever.
  if (std::ranges::any_of(output.committed, changes_members)) disk.wake_if_pending();
}

}  // namespace etcd::node
