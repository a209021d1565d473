// The bytes of entries, and of the requests that the node makes itself.
#include "apply/fields.h"
#include "apply/request.h"
#include "base/proto_fields.h"

namespace etcd::apply {

using base::to_proto;
using base::WireWriter;

std::string encode_internal(std::uint64_t id, const auth::Who& who, RequestKind kind, std::string_view request) {
  std::string header;
  WireWriter header_writer(header);
  header_writer.varint_if(1, id);
  header_writer.bytes_if(2, who.name);
  header_writer.varint_if(3, who.revision);
  const auto number = static_cast<std::uint32_t>(kind);
  std::string out;
  out.reserve(request.size() + header.size() + 16);
  WireWriter writer(out);
  if (number > kRequestHeaderField) writer.bytes(kRequestHeaderField, header);
  writer.bytes(number, request);
  if (number < kRequestHeaderField) writer.bytes(kRequestHeaderField, header);
  return out;
}

std::string encode_alarm(const AlarmRequest& request) { return to_proto(request); }
std::string encode_compaction(const CompactionRequest& request) { return to_proto(request); }
std::string encode_lease_grant(const LeaseGrantRequest& request) { return to_proto(request); }
std::string encode_lease_revoke(LeaseId id) { return to_proto(LeaseRevokeRequest{id}); }

std::string encode_lease_checkpoint(const LeaseCheckpointRequest& request) {
  return to_proto(request);
}

std::string encode_cluster_version_set(std::string_view version) {
  return to_proto(ClusterVersionSetRequest{version});
}

std::string encode_cluster_member_attr_set(MemberId member, std::string_view name,
                                           const std::vector<std::string>& client_urls) {
  const MemberAttributes attributes{name, {client_urls.begin(), client_urls.end()}};
  return to_proto(ClusterMemberAttrSetRequest{member, attributes});
}

std::string encode_downgrade_info_set(bool enabled, std::string_view version) {
  return to_proto(DowngradeInfoSetRequest{enabled, version});
}

}  // namespace etcd::apply
