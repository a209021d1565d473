// Values as the API server stores them.
#pragma once

#include <string>

#include "base/wire.h"
#include "kube/object.h"

namespace etcd::kube::testing {

inline std::string message(std::initializer_list<std::pair<std::uint32_t, std::string>> fields) {
  std::string bytes;
  for (const auto& [number, value] : fields) base::WireWriter(bytes).bytes(number, value);
  return bytes;
}

struct Metadata {
  std::string uid = {};
  std::vector<Reference> owners = {};
  bool is_terminating = false;
};

inline std::string protobuf_object(const Metadata& metadata, const std::string& other_fields = {}) {
  std::string fields = message({{1, "name"}, {5, metadata.uid}});
  if (metadata.is_terminating) fields += message({{9, "\x08\x01"}});
  for (const auto& [uid, name, kind] : metadata.owners)
    fields += message({{13, message({{1, kind}, {3, name}, {4, uid}})}});
  const std::string object = message({{1, fields}}) + other_fields;
  return std::string("k8s\0", 4) + message({{1, "\x0a\x02v1"}, {2, object}});
}

// The volume is bound to the claim team/data.
inline std::string protobuf_volume(const std::string& policy, const std::string& claim_uid) {
  const std::string claim = message({{2, "team"}, {3, "data"}, {4, claim_uid}});
  return protobuf_object({"volume"}, message({{2, message({{4, claim}, {5, policy}})}}));
}

}  // namespace etcd::kube::testing
