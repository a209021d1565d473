#include "node/maintenance/wal_renewal.h"

#include <algorithm>
#include <vector>

namespace etcd::node {

WalRenewal::WalRenewal(const Dependencies& dependencies, std::uint64_t last_damaged)
    : with_(dependencies), last_damaged_(last_damaged) {
  if (with_.wal_end().sequence == last_damaged_) with_.inboxes.disk.push(BeginSegment{});
}

// The WAL keeps a lock on each segment that a start needs, and a purge stops at the first lock.
Result<bool> WalRenewal::step() {
  if (with_.wal_end().sequence == last_damaged_) return false;
  const auto is_damaged = [&](const wal::SegmentName& name) {
    return name.sequence <= last_damaged_;
  };
  TRY_ASSIGN(const auto names, wal::list_segments(with_.files, with_.wal_folder));
  const auto damaged = static_cast<std::size_t>(std::ranges::count_if(names, is_damaged));
  if (damaged == names.size()) return fail(Errc::kNotExist, "wal: the new segment is missing");
  const LogIndex saved(with_.board.saved_snapshot.load());
  if (saved > names[damaged].first_index) {
    TRY_ASSIGN(const auto removed,
               wal::purge_segments(with_.files, with_.wal_folder, names.size() - damaged));
    if (removed.size() >= damaged) return true;
  }
  const LogIndex wanted = std::max(saved, names[damaged].first_index).next();
  with_.inboxes.apply.push(WantSnapshot{wanted});
  if (with_.board.applied.load() < wanted.value && with_.board.leader.load() != 0) {
    with_.propose_nothing();
  }
  return false;
}

}  // namespace etcd::node
