// The limits of repairs, and the beginning and the end of one.
#pragma once

#include <optional>

#include "base/clock.h"
#include "base/file.h"
#include "base/log.h"
#include "node/start/recovery.h"
#include "policy/options.h"
#include "policy/repair/note.h"

namespace etcd::policy {

// Call it once the member's files are open: the note's pending repair, if any, is over then.
// Returns the fault that the node begins with: a fence, or damage that was not repaired.
Result<std::optional<node::Fault>> close_repair(const RepairSite& site,
                                                const node::Recovery& recovery);

// The note has `pending`. It returns if the process does not restart itself at once.
void restart_for_repair(const RepairSite& site, const RepairNote::Pending& pending);

// Both return why the member must not begin a repair, or success. Pure.
Status check_may_repair(const RepairOptions& options, RepairKind kind);
Status check_repair_count(const RepairNote& note, const datadir::Paths& paths, std::int64_t now_s);

// See KeptFiles::check_space_for_new_member().
Status check_space_for_new_member(const RepairSite& site);

// Dates the pending repair anew unless it has kept files already: their week begins when they are
// moved, however long the repair has waited.
void choose_kept_set(const RepairSite& site, RepairNote& note);

// Logs the end of the pending repair, counts it, and stores the note without it.
Status finish_repair(const RepairSite& site, RepairNote& note, MemberId member,
                     std::string_view source);
base::Counter repair_counter(const RepairOptions& options, RepairKind kind,
                             std::string_view outcome);

}  // namespace etcd::policy
