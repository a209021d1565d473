// Reads the metadata of a Kubernetes object from its value in etcd: protobuf after the prefix
// "k8s\0" for built-in resources, JSON for custom ones.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace etcd::kube {

struct Owner {
  std::string uid = {};
  std::string name = {};

  friend bool operator==(const Owner&, const Owner&) = default;
};

struct Metadata {
  std::string uid = {};
  std::vector<Owner> owners = {};
  bool is_terminating = false;  // has a deletionTimestamp
};

// The fields of a PersistentVolume that decide whether Kubernetes erases its disk.
struct Volume {
  std::string reclaim_policy = {};
  std::string claim_namespace = {};
  std::string claim_name = {};
  std::string claim_uid = {};  // Empty unless the volume was bound.
  bool is_released = false;

  bool is_erased_without_claim() const {
    return !claim_uid.empty() && (reclaim_policy == "Delete" || reclaim_policy == "Recycle");
  }
};

// Both return nothing if the value is opaque, malformed or not an object.
std::optional<Metadata> read_metadata(std::string_view value);
std::optional<Volume> read_volume(std::string_view value);

// Whether the value is a readable object with a deletionTimestamp.
bool is_terminating(std::string_view value);
// Whether both values are readable objects with the same UID.
bool is_same_object(std::string_view left, std::string_view right);

// Whether the API server has encrypted the value, or stored it as CBOR.
inline bool is_opaque(std::string_view value) {
  return value.starts_with("k8s:enc:") || value.starts_with("\xd9\xd9\xf7");
}

}  // namespace etcd::kube
