// The messages about leases that members send to their leader's peer port.
#pragma once

#include <string>
#include <string_view>

#include "base/proto_fields.h"
#include "client/fields.h"
#include "node/node.h"

namespace etcd::api {

// It takes a LeaseKeepAliveRequest.
inline constexpr const char* kLeasesPath = "/leases";
// It takes a LeaseTimeToLiveRequest in a LeaseInternal.
inline constexpr const char* kLeaseInternalPath = "/leases/internal";

// etcd's LeaseInternalRequest and LeaseInternalResponse.
struct LeaseInternal {
  std::string_view message;
};

void each_field(base::Is<LeaseInternal> auto& m, auto&& visit) {
  visit.bytes(1, "message", m.message);
}

// The request is present even if it is empty.
inline std::string wrap_lease_message(std::string_view message) {
  std::string wrapped;
  base::WireWriter(wrapped).bytes(1, message);
  return wrapped;
}

template <typename Message>
Result<Message> unwrap_lease_message(std::string_view bytes) {
  TRY_ASSIGN(const LeaseInternal wrapped, base::from_proto<LeaseInternal>(bytes));
  return base::from_proto<Message>(wrapped.message);
}

// Go's members need a header in the leader's response, and fill it in themselves.
std::string with_empty_header(const auto& response) {
  return wrap_lease_message({}) + base::to_proto(response);
}

inline client::LeaseTimeToLiveResponse to_message(LeaseId id, node::LeaseDescription lease) {
  return {{}, id.value, lease.left_s, lease.granted_s, std::move(lease.keys)};
}

}  // namespace etcd::api
