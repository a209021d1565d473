// Judges certificates outside of a handshake, by one version of a context's files. Internal to
// tls/. Any thread.
#pragma once

#include <vector>

#include "tls/census.h"
#include "tls/loaded.h"

namespace etcd::tls {

// `shown_by` is the end that has the certificates. Without a file of CAs, it only looks for
// revocations.
Standing standing_of(const ShownChain& chain, Role shown_by, const Loaded& files);

// Returns the part of a census that follows from the files alone.
Census census_of(const Loaded& files, Role role);

}  // namespace etcd::tls
