// Decides from the content whether a branch of an archive belongs to a longer history.
//
// Servers note their side branches in the archive, but a cluster may stop right after a hand-over.
#pragma once

#include <vector>

#include "archive/catalog.h"
#include "archive/history.h"
#include "archive/store.h"
#include "base/result.h"

namespace etcd::archive {

// Returns true if nothing contradicts, and either `history` has the newest change of the branch
// that ends with `last`, or that branch is older and has no base. Reads a few log files of both.
// Errors: those of `store`.
Result<bool> is_side_branch(Store& store, const std::vector<Chain>& catalog, const Chain& last,
                            const History& history);

}  // namespace etcd::archive
