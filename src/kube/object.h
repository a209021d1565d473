// Reads a Kubernetes object from its value in etcd: protobuf, JSON or CBOR, perhaps compressed.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace etcd::kube {

struct Reference {
  std::string uid = {};
  std::string name = {};
  std::string kind = {};

  friend bool operator==(const Reference&, const Reference&) = default;
};

struct Object {
  bool is_readable = false;  // An encrypted or damaged object has no other fields.
  std::string uid = {};
  std::vector<Reference> owners = {};
  bool is_terminating = false;  // It has a deletionTimestamp.

  Reference account = {};                   // The account of a token Secret.
  std::string volume_name = {};             // The volume of a claim.
  std::string reclaim_policy = {};          // The policy of a volume.
  Reference claim = {};                     // The claim of a volume, named NAMESPACE/NAME.
  std::vector<std::string> addresses = {};  // The node ports and addresses of a Service, in words.
  std::int64_t lease_seconds = 0;           // The duration of a Lease.

  bool erases_disk() const { return reclaim_policy == "Delete" || reclaim_policy == "Recycle"; }
};

// False for the values of other applications. Their JSON may have a field "metadata", too.
bool is_object(std::string_view key, std::string_view value);
// Without the key and its root, the result has only the fields that all objects have.
Object read_object(std::string_view value, std::string_view key = {}, std::string_view root = {});

bool is_terminating(std::string_view value);
// Whether both values are readable objects with the same UID.
bool is_same_object(std::string_view left, std::string_view right);

// A readable volume with the reclaim policy Retain, uncompressed. Nothing if it is malformed.
std::optional<std::string> with_policy_retain(std::string_view volume);

}  // namespace etcd::kube
