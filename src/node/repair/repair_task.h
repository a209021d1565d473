// What a start has to do before there can be a node, and the end of that work. Both block.
#pragma once

#include <optional>

#include "base/clock.h"
#include "base/file.h"
#include "base/log.h"
#include "node/recovery.h"
#include "node/repair/note.h"
#include "node/repair/options.h"

namespace etcd::node {

// All must outlive their users.
struct RepairSite {
  base::FileSystem& files;
  const StartOptions& start;
  const RepairOptions& options;
  base::Clock& clock;
  base::Logger& logger;
};

// Returns the note for a Repairer, or nothing if the member can start as it is. The note has no
// pending repair if a member that has never had data is to join. `found` is the fault that has kept
// the node from opening. Nothing is written yet.
// Errors: why `found` or a pending repair is not repaired.
Result<std::optional<RepairNote>> choose_repair(const RepairSite& site,
                                                const std::optional<Fault>& found);

// Call it once the member's files are open: the note's pending repair, if any, is over then.
// Returns the fault that the node begins with: a fence, or damage that was not repaired.
Result<std::optional<Fault>> close_repair(const RepairSite& site, const Recovery& recovery);

// The note has `pending`. It returns only if the process cannot restart itself.
void restart_for_repair(const RepairSite& site, const RepairNote::Pending& pending);

// Returns why the member must not begin a repair of this kind, or success.
Status check_may_repair(const RepairSite& site, const RepairNote& note, RepairKind kind);

// Logs the end of the pending repair, counts it, and stores the note without it.
Status finish_repair(const RepairSite& site, RepairNote& note, MemberId member,
                     std::string_view source);
base::Counter repair_counter(const RepairOptions& options, RepairKind kind,
                             std::string_view outcome);

}  // namespace etcd::node
