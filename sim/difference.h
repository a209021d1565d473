// Makes the state of one member differ from that of the others, as a bug in apply would. The
// member's log and the checksums of its db stay sound.
#pragma once

#include <cstdint>
#include <string>

#include "base/ids.h"
#include "sim/member.h"

namespace etcd::sim {

enum class Difference : std::uint8_t { kWrongValue, kSkippedEntry, kLostLease };
inline constexpr std::uint64_t kDifferences = 3;

// These are a key and a lease without keys that no client touches. So a difference in them lasts,
// and changes no answer that the history checks.
struct QuietState {
  std::string key;
  LeaseId lease;
};

// Proposes the key and the lease through `member`. Each `number` may be used once in a world.
QuietState propose_quiet_state(Surroundings& around, Member& member, int number);
// Returns whether the member is up and has the lease, and its db has the key.
bool has_quiet_state(Member& member, const QuietState& state);

// The member must have `state`. It loses the lease in memory, while it runs. For the other kinds it
// is stopped and started again, with the db that such a mistake would have left. From then on
// Member::may_differ() is true. Returns false, with no difference made, if its disk has failed.
bool make_differ(Member& member, const QuietState& state, Difference difference);

}  // namespace etcd::sim
