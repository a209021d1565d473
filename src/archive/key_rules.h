// What the encryption of an archive demands of a server with a key, and of one without.
//
// The archive itself is the evidence, so the rules hold even if every member loses its key.
#pragma once

#include <vector>

#include "archive/catalog.h"
#include "archive/known_writers.h"
#include "archive/store.h"
#include "base/result.h"

namespace etcd::archive {

// A server without a key may change nothing if its cluster's newest base is encrypted. Until the
// cluster has a base, the clusters that it has replaced by a restore count. Other clusters do not.
// `catalog` has the chains with the server's cluster id. Errors: kPermissionDenied, with the
// remedies; those of `store`.
Status check_key_is_not_missing(Store& store, const std::vector<Chain>& catalog,
                                const KnownWriters& writers);

// Whether a sound base has the key with which `store` encrypts. Any base counts, not only the
// newest, so that members with different keys do not replace each other's bases.
bool has_base_with_current_key(Store& store, const Chain& history);

}  // namespace etcd::archive
