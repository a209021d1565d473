// Lists the part of an archive that a reader needs.
//
// An archive that may not delete gains 170,000 log files a day. A listing skips most log files of a
// chain that has very many, and then lists those between the bases that matter.
#pragma once

#include <cstddef>
#include <string>
#include <vector>

#include "archive/catalog.h"
#include "archive/store.h"
#include "archive/target.h"
#include "base/result.h"

namespace etcd::archive {

struct Listing {
  std::string prefix = {};  // It is empty, or the folder of a cluster.
  // The log between these two states is listed, and so is the end of each history.
  Target first = {};
  Target last = {};
  // Each of the two parts begins so many bases earlier. A second base serves as a fallback.
  std::size_t bases = 2;
  // In a large chain, files are left out if a joined file holds their changes.
  bool omits_joined_files = false;
  std::size_t max_logs = 10'000;  // A chain with more log files than this is large.
};

// As read_catalog(); Chain::listed_from says where files are left out. Errors: those of `store`.
Result<std::vector<Chain>> list_chains(Store& store, const Listing& listing);
// Lists what a server of the cluster needs. Errors: those of `store`.
Result<std::vector<Chain>> list_for_server(Store& store, ClusterId cluster);

}  // namespace etcd::archive
