// Finder: the operation or the circumstance that has led to a Fault.
#pragma once

#include <cstdint>
#include <string_view>

namespace etcd::node {

enum class Finder : std::uint8_t {
  kUnknown,

  // These operations have read damaged data.
  kApply,
  kArchive,
  kDefragment,
  kFill,
  kFlush,
  kHash,
  kIndex,
  kRange,
  kScrub,
  kShrink,
  kSigbus,
  kSnapshot,
  kStart,
  kWatch,

  // These comparisons have found a difference. A leader's snapshot counts as kSnapshot.
  kOutdated,  // The database passes its own checks, but ends before the WAL's snapshot.
  kDigest,
  kHashKv,
  kLeader,
  kMemberLists,  // No digest covers these lists.
  kWitness,      // The member has won a ticket, but its data is older than that win.

  // The member needs a new id, although nothing is damaged.
  kEmpty,    // The data directory is empty.
  kRemoved,  // The cluster has removed the member.
  kConsent,  // The operator has run `etcdutl rejoin --yes`.
};

// Returns the name that metrics, log lines and the file `member/repair` use.
std::string_view name_of(Finder finder);
// Returns kUnknown for a name that only another release knows.
Finder parse_finder(std::string_view name);

}  // namespace etcd::node
