#include "apply/digest.h"

#include <algorithm>

#include "apply/state_machine.h"
#include "base/plant.h"
#include "base/rng.h"

namespace etcd::apply {

std::uint64_t digest_of(const StateMachine& machine) {
  const mvcc::Store& store = machine.store();
  const Revision compacted =
      PLANTED(digest_follows_compaction) ? store.compaction().finished : store.compact_revision();
  std::uint64_t digest = 0;
  const auto add = [&digest](std::uint64_t part) { digest = base::Rng(digest + part).next(); };
  add(store.index().digest());
  add(machine.lessor().digest());
  add(machine.auth().digest() + (machine.auth().enabled() ? 1 : 0));
  add(static_cast<std::uint64_t>(store.revision().value));
  add(static_cast<std::uint64_t>(std::max(compacted, Revision(0)).value));
  return digest;
}

}  // namespace etcd::apply
