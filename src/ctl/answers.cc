#include "ctl/answers.h"

#include "base/hex.h"

namespace etcd::ctl {

std::string id_field(std::string_view name, std::uint64_t id, bool hex) {
  return cli::field(name, hex ? base::hex_number(id) : std::to_string(id));
}

std::string header_fields(const client::ResponseHeader& header, bool hex) {
  std::string text =
      id_field("ClusterID", header.cluster_id, hex) + id_field("MemberID", header.member_id, hex);
  if (header.revision > 0) text += cli::number_field("Revision", header.revision);
  return text + cli::number_field("RaftTerm", header.raft_term);
}

std::string kv_fields(std::string_view prefix, const client::KeyValue& kv, bool hex) {
  const auto name = [&](std::string_view field) { return std::string(prefix).append(field); };
  return cli::quoted_field(name("Key"), kv.key) +
         cli::number_field(name("CreateRevision"), kv.create_revision) +
         cli::number_field(name("ModRevision"), kv.mod_revision) +
         cli::number_field(name("Version"), kv.version) +
         cli::quoted_field(name("Value"), kv.value) +
         cli::field(name("Lease"), hex ? lease_text(kv.lease) : std::to_string(kv.lease));
}

void print_kv(const Session& session, const client::KeyValue& kv) {
  session.print_bytes_line(kv.key);
  session.print_bytes_line(kv.value);
}

}  // namespace etcd::ctl
