// Values as the API server stores them.
#pragma once

#include <string>

#include "base/wire.h"
#include "kube/metadata.h"

namespace etcd::kube::testing {

inline std::string protobuf_object(const Metadata& metadata) {
  std::string fields;
  base::WireWriter writer(fields);
  writer.bytes(1, "name");
  writer.bytes(5, metadata.uid);
  if (metadata.is_terminating) writer.bytes(9, "\x08\x01");
  for (const std::string& uid : metadata.owners) {
    std::string owner;
    base::WireWriter(owner).bytes(1, "ReplicaSet");
    base::WireWriter(owner).bytes(4, uid);
    writer.bytes(13, owner);
  }
  std::string object;
  base::WireWriter(object).bytes(1, fields);
  std::string value("k8s\0", 4);
  base::WireWriter(value).bytes(1, "\x0a\x02v1");
  base::WireWriter(value).bytes(2, object);
  return value;
}

}  // namespace etcd::kube::testing
