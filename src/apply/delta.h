// Delta: what was applied between two entries, for an archive.
#pragma once

#include <cstddef>
#include <optional>
#include <vector>

#include "base/ids.h"
#include "bolt/write_batch.h"
#include "cluster/version.h"
#include "mvcc/read_view.h"

namespace etcd::apply {

// The changes of the entries in (from, to]. Must be gone before the StateMachine is.
struct Delta {
  LogIndex from;
  LogIndex to;
  Term term;               // This is the term of the entry at `to`.
  Revision from_revision;  // as of `from`: the key space's changes are those above it in `view`
  mvcc::ReadViewRef view;  // as of `to`
  std::vector<bolt::Write> others;  // to the other buckets, in their order
  // For each of them, this is the newest revision after its entry.
  std::vector<Revision> revisions_of_others;
  std::optional<cluster::Version> storage_version;
  std::size_t key_space_bytes = 0;  // of the key space's changes
};

// Gets deltas that follow each other without a gap for as long as it wants them.
class DeltaSink {
 public:
  virtual ~DeltaSink() = default;
  // Any thread; as cheap as a flag.
  virtual bool wants_deltas() const = 0;
  // On the apply thread; must not block.
  virtual void take(Delta delta) = 0;
};

}  // namespace etcd::apply
