// What a request reads and writes, as ranges of keys: all that decides who may ask for it.
//
// One list for the api and for apply, judged by one function (auth::View::check). A transaction's list has every compare
// and every operation of both branches, at any depth, whichever of them will run: what may be asked for must not depend
// on what the keys hold.
#pragma once

#include <vector>

#include "apply/request.h"
#include "auth/identity.h"
#include "auth/key_ranges.h"

namespace etcd::lease {
class Lessor;
}

namespace etcd::apply {

// Borrows the request's bytes, and the lessor's for keys of leases: valid as long as neither changes.
using Accesses = std::vector<auth::Access>;

inline auth::Access access_of(const RangeRequest& request) {
  return {.kind = auth::Access::Kind::kRead, .key = request.key, .range_end = request.range_end};
}

// A user who attaches a key to a lease, or revokes it, must be able to write all of its keys. Of
// those that lie in one range of `writable`, only the first is listed, since it decides for all.
// The list ends at a key that lies in none. So its length does not grow with the lease.
struct LeaseKeys {
  const lease::Lessor& lessor;
  const auth::KeyRanges& writable;  // These are the keys that the request's user may write.
};

// These append to `out`. If `leases` is null, leases are not looked at.
void append_accesses(const RangeRequest& request, Accesses& out);
void append_accesses(const PutRequest& request, const LeaseKeys* leases, Accesses& out);
void append_accesses(const DeleteRangeRequest& request, Accesses& out);
void append_accesses(const TxnRequest& request, const LeaseKeys* leases, Accesses& out);
void append_accesses(const LeaseRevokeRequest& request, const LeaseKeys* leases, Accesses& out);
// Of any entry's request; those about other things than keys have none.
void append_accesses(const AnyRequest& request, const LeaseKeys* leases, Accesses& out);

}  // namespace etcd::apply
