// The messages of the Lock and Election services. Their views point into the encoded bytes.
#pragma once

#include <optional>
#include <string_view>

#include "base/ids.h"
#include "client/fields.h"

namespace etcd::api {

struct LockRequest {
  std::string_view name;
  LeaseId lease;
};
struct CampaignRequest : LockRequest {
  std::string_view value;
};
// An UnlockRequest with its key, or a LeaderRequest with the election's name.
struct NameRequest {
  std::string_view name;
};
struct LeaderKey {
  std::string_view name;
  std::string_view key;
  Revision revision;
  LeaseId lease;
};
struct ResignRequest {
  std::optional<LeaderKey> leader;
};
struct ProclaimRequest : ResignRequest {
  std::string_view value;
};
// The body is the key of a lock, an encoded LeaderKey, an encoded KeyValue, or empty.
struct ConcurrencyResponse {
  client::ResponseHeader header;
  std::string_view body = {};
};

template <base::Is<LockRequest, CampaignRequest> M>
void each_field(M& m, auto&& visit) {
  visit.bytes(1, "name", m.name);
  visit(2, "lease", m.lease);
  if constexpr (base::Is<M, CampaignRequest>) visit.bytes(3, "value", m.value);
}

void each_field(base::Is<NameRequest> auto& m, auto&& visit) { visit.bytes(1, "name", m.name); }

void each_field(base::Is<LeaderKey> auto& m, auto&& visit) {
  visit.bytes(1, "name", m.name);
  visit.bytes(2, "key", m.key);
  visit(3, "rev", m.revision);
  visit(4, "lease", m.lease);
}

template <base::Is<ResignRequest, ProclaimRequest> M>
void each_field(M& m, auto&& visit) {
  visit(1, "leader", m.leader);
  if constexpr (base::Is<M, ProclaimRequest>) visit.bytes(2, "value", m.value);
}

void each_field(base::Is<ConcurrencyResponse> auto& m, auto&& visit) {
  visit(1, "header", m.header);
  visit.bytes(2, "body", m.body);
}

}  // namespace etcd::api
