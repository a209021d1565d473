#include "apply/accesses.h"

#include <algorithm>

#include "lease/lessor.h"

namespace etcd::apply {

namespace {

using Kind = auth::Access::Kind;

void append_keys_of(LeaseId lease, const LeaseKeys* leases, Accesses& out) {
  if (leases == nullptr || lease == LeaseId(0)) return;
  for (std::optional<std::string_view> from = ""; from;) {
    const std::optional<std::string_view> key = leases->lessor.first_key_from(lease, *from);
    if (!key) return;
    out.push_back({.kind = Kind::kWrite, .key = *key});
    from = leases->writable.end_of_range_at(*key);
  }
}

void append_own_key(const PutRequest& request, Accesses& out) {
  out.push_back({.kind = Kind::kWrite, .key = request.key});
  if (request.prev_kv) out.push_back({.kind = Kind::kRead, .key = request.key});
}

}  // namespace

void append_accesses(const RangeRequest& request, Accesses& out) { out.push_back(access_of(request)); }

void append_accesses(const PutRequest& request, const LeaseKeys* leases, Accesses& out) {
  append_own_key(request, out);
  append_keys_of(request.lease, leases, out);
}

void append_accesses(const DeleteRangeRequest& request, Accesses& out) {
  out.push_back({.kind = Kind::kWrite, .key = request.key, .range_end = request.range_end});
  if (request.prev_kv) out.push_back({.kind = Kind::kRead, .key = request.key, .range_end = request.range_end});
}

// The lists hold what belongs to any part, so nothing that is nested can be forgotten. The keys of a lease that many puts name are listed once: else a
// transaction of a megabyte could stand for gigabytes.
void append_accesses(const TxnRequest& request, const LeaseKeys* leases, Accesses& out) {
  for (const Compare& compare : request.compares)
    out.push_back({.kind = Kind::kRead, .key = compare.key, .range_end = compare.range_end});
  for (const RangeRequest& range : request.ranges) append_accesses(range, out);
  std::vector<LeaseId> ids;
  for (const PutRequest& put : request.puts) {
    append_own_key(put, out);
    ids.push_back(put.lease);
  }
  std::sort(ids.begin(), ids.end());
  ids.erase(std::unique(ids.begin(), ids.end()), ids.end());
  for (const LeaseId lease : ids) append_keys_of(lease, leases, out);
  for (const DeleteRangeRequest& del : request.deletes) append_accesses(del, out);
}

void append_accesses(const LeaseRevokeRequest& request, const LeaseKeys* leases, Accesses& out) {
  append_keys_of(request.id, leases, out);
}

void append_accesses(const AnyRequest& request, const LeaseKeys* leases, Accesses& out) {
  if (const auto* put = std::get_if<PutRequest>(&request))
    return append_accesses(*put, leases, out);
  if (const auto* txn = std::get_if<TxnRequest>(&request))
    return append_accesses(*txn, leases, out);
  if (const auto* range = std::get_if<RangeRequest>(&request)) return append_accesses(*range, out);
  if (const auto* del = std::get_if<DeleteRangeRequest>(&request)) return append_accesses(*del, out);
  if (const auto* revoke = std::get_if<LeaseRevokeRequest>(&request))
    return append_accesses(*revoke, leases, out);
}

}  // namespace etcd::apply
