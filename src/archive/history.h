// History: the bases and log files that lead to the end of one chain, along its predecessors.
//
// Each process writes chains of its own, and each chain names the place where it continues another
// one. So an archive is a forest, and files of different branches are never combined. Members of
// one cluster leave short side branches when the turn passes between them. All other branches and
// trees are different histories: clones, twins with one cluster id, members that started empty,
// restored clusters. Unless one succeeds the others (archive/succession.h), the operator chooses.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "archive/catalog.h"
#include "archive/store.h"
#include "base/result.h"

namespace etcd::archive {

// The fields of Chain are those of the last chain, but its lists have the objects of all chains.
struct History : Chain {
  std::map<ChainId, LogIndex> chains = {};       // Each chain belongs to it up to this index.
  std::set<LogIndex> outages = {};               // After these, a server began with a new base.
  std::vector<ChainId> side_branches = {};       // Only find_histories() sets these last chains.
  std::map<ChainId, LogIndex> side_chains = {};  // The `chains` of all those side branches.

  // Whether the state of `chain` at `index` is one of this history.
  bool contains(ChainId chain, LogIndex index) const;
  // Whether a server has noted that `chain`, to its very end, is a side branch of this history.
  bool includes(const Chain& chain) const;
};
using HistoryPtr = std::shared_ptr<const History>;

// The history that ends with `last`. A clipped log file keeps the revision and time of its name.
History merge_chains(const std::vector<Chain>& catalog, const Chain& last);
// The same, but it reads clipped files for their revision and time. Errors: those of `store`.
Result<History> read_history(Store& store, const std::vector<Chain>& catalog, const Chain& last);

// The chains whose end no other chain continues. They are sorted by cluster, and the longest branch
// of each cluster comes first.
std::vector<const Chain*> branch_ends(const std::vector<Chain>& catalog);
// The different histories, in that order. Reads a few log files of each branch that no server has
// noted as a side branch. Errors: those of `store`.
Result<std::vector<HistoryPtr>> find_histories(Store& store, const std::vector<Chain>& catalog);
// The side branches that begin before the history's first base, the oldest first, and then the
// history itself. Errors: those of `store`.
Result<std::vector<HistoryPtr>> with_older_branches(Store& store, const std::vector<Chain>& catalog,
                                                    const HistoryPtr& history);

// The value of --history that selects `history` among `all`.
std::string id_among(const History& history, const std::vector<HistoryPtr>& all);

// States that can be restored without a gap between them.
struct Stretch {
  enum class Next : std::uint8_t {
    kNothing,       // The history ends here.
    kOutage,        // The servers could not store what came next.
    kMissingFiles,  // Later objects exist, and no outage explains the gap.
    kNotListed,     // The listing has skipped what comes next.
  };
  const Base* first = nullptr;
  const Base* last = nullptr;
  Reach end = {};
  Next next = Next::kNothing;
};
std::vector<Stretch> stretches_of(const History& history);

}  // namespace etcd::archive
