// Survey: which histories in the folder of a server's cluster are its own, and which are foreign.
#pragma once

#include <vector>

#include "archive/catalog.h"
#include "archive/history.h"
#include "archive/known_writers.h"
#include "archive/store.h"
#include "base/result.h"

namespace etcd::archive {

struct Survey {
  std::vector<Chain> catalog = {};
  HistoryPtr own = {};  // It is null if the cluster has stored nothing.
  std::vector<HistoryPtr> foreign = {};
  // These are the cluster's own, too, but a reader cannot tell that from their content.
  std::vector<HistoryPtr> unproven = {};
  // These chains end branches that are the cluster's own, but no note in the archive says so.
  std::vector<ChainId> unnoted = {};
};

// Errors of both: those of `store`.
Result<Survey> survey_archive(Store& store, ClusterId cluster, const KnownWriters& writers);
// Notes in the archive which branches belong to the own history, so that readers need not compare
// them, and retention removes them with it.
Status note_side_branches(Store& store, const Survey& survey);

}  // namespace etcd::archive
