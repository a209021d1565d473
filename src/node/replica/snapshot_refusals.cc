#include "node/replica/snapshot_refusals.h"

#include <bit>

namespace etcd::node {

namespace {

const char* remedy(Errc code) {
  switch (code) {
    case Errc::kNoSpace: return "give this member's disk more space";
    case Errc::kIo: return "check this member's disk";
    case Errc::kUnsupported: return "run this member with the version of the leader";
    default: return "have another member lead: etcdctl move-leader";
  }
}

}  // namespace

void SnapshotRefusals::refused(const Error& why) {
  board_.snapshots_refused.fetch_add(1);
  ++in_a_row_;
  // At the 3rd, the 6th, the 12th...
  if (in_a_row_ % kPatience != 0 || !std::has_single_bit(in_a_row_ / kPatience)) return;
  logger_.warn(
      "this member can't catch up: it has refused all of the leader's latest snapshots",
      {{"refused-in-a-row", in_a_row_}, base::LogField(why), {"what-to-do", remedy(why.code)}});
}

}  // namespace etcd::node
