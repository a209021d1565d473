// Decides whether an old object may be written into a cluster, or would make Kubernetes delete
// something there.
//
// Kubernetes deletes an object that has a deletionTimestamp, lies in a terminating namespace or has
// lost its owners. It erases the disk of a volume that has lost its claim, and no backup of etcd
// brings that disk back. So a volume needs proof that its claim stays.
#pragma once

#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"
#include "kube/keys.h"
#include "kube/metadata.h"

namespace etcd::kube {

// The cluster, with the earlier steps of write_order() written.
struct LiveObjects {
  // Returns an empty value if the key is missing.
  std::function<Result<std::string>(const std::string& key)> value_of;
  // Returns the keys that may hold the owner. A reference does not name the owner's resource.
  std::function<Result<std::vector<std::string>>(std::string_view root, const Owner&)> keys_of;
};

struct Write {
  std::string_view key;
  std::string_view value;
  std::string_view live_value = {};  // Empty if the key is missing.
  bool overwrites = false;           // Whether a live value is to be replaced.
  std::string_view root = kDefaultRoot;
};

// The reason to skip an object, for the operator; nothing if the object may be written.
using SkipReason = std::optional<std::string>;

// Errors: those of `live`.
Result<SkipReason> reason_to_skip(const Write& write, const LiveObjects& live);

// Returns why the garbage collector would delete this object again, if it is a claim. Skipping the
// claim would not save its disk, so the operator has to act. Errors: those of `live`.
Result<std::optional<std::string>> threat_to_claim(const Write& write, const LiveObjects& live);

}  // namespace etcd::kube
