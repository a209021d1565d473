// Values as the API server stores them.
#pragma once

#include <string>

#include "base/wire.h"
#include "kube/metadata.h"

namespace etcd::kube::testing {

inline std::string protobuf_object(const Metadata& metadata, std::string_view other_fields = {}) {
  std::string fields;
  base::WireWriter writer(fields);
  writer.bytes(1, "name");
  writer.bytes(5, metadata.uid);
  if (metadata.is_terminating) writer.bytes(9, "\x08\x01");
  for (const auto& [uid, name] : metadata.owners) {
    std::string owner;
    base::WireWriter(owner).bytes(1, "ReplicaSet");
    base::WireWriter(owner).bytes(3, name);
    base::WireWriter(owner).bytes(4, uid);
    writer.bytes(13, owner);
  }
  std::string object;
  base::WireWriter(object).bytes(1, fields);
  object += other_fields;
  std::string value("k8s\0", 4);
  base::WireWriter(value).bytes(1, "\x0a\x02v1");
  base::WireWriter(value).bytes(2, object);
  return value;
}

inline std::string protobuf_volume(const Volume& volume) {
  std::string claim, spec, status, fields;
  base::WireWriter(claim).bytes(2, volume.claim_namespace);
  base::WireWriter(claim).bytes(3, volume.claim_name);
  base::WireWriter(claim).bytes(4, volume.claim_uid);
  base::WireWriter(spec).bytes(4, claim);
  base::WireWriter(spec).bytes(5, volume.reclaim_policy);
  base::WireWriter(status).bytes(1, volume.is_released ? "Released" : "Bound");
  base::WireWriter(fields).bytes(2, spec);
  base::WireWriter(fields).bytes(3, status);
  return protobuf_object({"volume"}, fields);
}

}  // namespace etcd::kube::testing
