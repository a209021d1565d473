// Whether an archive shows that a request to restore has been carried out. Pure.
//
// A server that restores a chosen state puts a mark of the request into the id of the new cluster.
// Each name in the archive begins with that id. So the record needs no object of its own, lasts as
// long as the cluster's history, and can be read without the archive's key.
#pragma once

#include <string_view>
#include <vector>

#include "archive/history.h"
#include "base/ids.h"

namespace etcd::archive {

// The high half is a hash of `request`, and the low half a hash of the cluster's first revision.
ClusterId id_of_restored_cluster(std::string_view request, Revision first);

// Returns the history that has gone on from an earlier restore for `request`: the restored one if
// it has later revisions, or one that has replaced it. Returns null if there is none.
HistoryPtr find_later_writes(std::string_view request, const std::vector<HistoryPtr>& all);

}  // namespace etcd::archive
