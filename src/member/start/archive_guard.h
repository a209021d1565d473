// Whether the archive lets an empty member begin a cluster. Pure.
//
// Each function returns the step that has to come first, or nothing if the member may proceed. The
// member waits rather than exits, since its disk may be mounted late, and its peers may return.
#pragma once

#include <optional>

#include "member/start/facts.h"
#include "member/start/steps.h"

namespace etcd::member {

// For --restore-from and --repair=lossy.
std::optional<Step> guard_restore(const Intent& intent, const Peers& peers);
// `peers` has `first_members` and `probes`.
std::optional<Step> guard_bootstrap(const Intent& intent, const Peers& peers);

}  // namespace etcd::member
