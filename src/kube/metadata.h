// Reads the metadata of a Kubernetes object from its value in etcd: protobuf after the prefix
// "k8s\0" for built-in resources, JSON for custom ones.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace etcd::kube {

struct Metadata {
  std::string uid = {};
  std::vector<std::string> owners = {};  // their UIDs
  bool is_terminating = false;           // has a deletionTimestamp
};

// Nothing if the value is encrypted, malformed or not an object.
std::optional<Metadata> read_metadata(std::string_view value);

// Whether the API server has encrypted the value.
inline bool is_encrypted(std::string_view value) {
  return value.starts_with("k8s:enc:");
}

}  // namespace etcd::kube
