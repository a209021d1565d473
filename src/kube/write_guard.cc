#include "kube/write_guard.h"

#include <set>
#include <utility>

namespace etcd::kube {

namespace {

// Where an object and its owners are.
struct Scope {
  std::string_view root;
  std::string_view kube_namespace;
};

Result<SkipReason> check_namespace(const Scope& scope, const LiveObjects& live) {
  if (scope.kube_namespace.empty()) return std::nullopt;
  const std::string key = key_of(scope.root, kNamespaces, scope.kube_namespace);
  TRY_ASSIGN(const std::string value, live.value_of(key));
  if (!is_terminating(value)) return std::nullopt;
  return key + " is still terminating";
}

Result<std::optional<Metadata>> find_owner(const Owner& owner, const Scope& scope,
                                           const LiveObjects& live) {
  TRY_ASSIGN(const std::vector<std::string> keys, live.keys_of(scope.root, owner));
  for (const std::string& key : keys) {
    const std::string_view kube_namespace = namespace_in(key, scope.root);
    if (!kube_namespace.empty() && kube_namespace != scope.kube_namespace) continue;
    TRY_ASSIGN(const std::string value, live.value_of(key));
    if (auto found = read_metadata(value); found && found->uid == owner.uid) return found;
  }
  return std::nullopt;
}

// The garbage collector's deletions cascade, so the owners of owners count, too.
Result<SkipReason> check_owners(std::vector<Owner> owners, const Scope& scope,
                                const LiveObjects& live) {
  std::set<std::string> checked;
  while (!owners.empty()) {
    const Owner owner = std::move(owners.back());
    owners.pop_back();
    if (!checked.insert(owner.uid).second) continue;
    TRY_ASSIGN(const auto found, find_owner(owner, scope, live));
    const std::string subject = "the owner " + owner.name + " with the UID " + owner.uid;
    if (!found) return subject + " is missing or unreadable";
    if (found->is_terminating) return subject + " is terminating";
    owners.insert(owners.end(), found->owners.begin(), found->owners.end());
  }
  return std::nullopt;
}

Result<SkipReason> check_claim(const Volume& volume, std::string_view root,
                               const LiveObjects& live) {
  // A CSI provisioner erases a released volume without looking for the claim.
  if (volume.is_released) return "the volume was already released";
  const std::string name = volume.claim_namespace + "/" + volume.claim_name;
  TRY_ASSIGN(const std::string value, live.value_of(key_of(root, kClaims, name)));
  const auto claim = read_metadata(value);
  if (!claim) return "the claim " + name + " is missing or unreadable";
  if (claim->uid != volume.claim_uid) return "the claim " + name + " has another UID";
  if (claim->is_terminating) return "the claim " + name + " is terminating";
  const Scope scope{root, volume.claim_namespace};
  TRY_ASSIGN(SkipReason reason, check_namespace(scope, live));
  if (reason) return reason;
  return check_owners(claim->owners, scope, live);
}

Result<SkipReason> check_volume(const Write& write, const LiveObjects& live) {
  const auto root = root_in(write.key, kVolumes);
  const auto volume = root ? read_volume(write.value) : std::nullopt;
  if (!volume) return std::nullopt;
  const auto present = read_volume(write.live_value);
  if (present && !present->claim_uid.empty() && present->claim_uid != volume->claim_uid)
    return "the live volume is bound to another claim";
  if (!volume->is_erased_without_claim()) return std::nullopt;
  if (present && present->reclaim_policy == "Retain")
    return "the live volume has the policy Retain";
  TRY_ASSIGN(const SkipReason reason, check_claim(*volume, *root, live));
  if (!reason) return std::nullopt;
  return "Kubernetes could erase the disk: " + *reason;
}

// An application's own JSON may have a field "metadata", too.
bool is_foreign_json(const Write& write) {
  return !write.key.starts_with(kDefaultRoot) && write.value.starts_with('{') &&
         write.value.find("\"apiVersion\"") == std::string_view::npos;
}

}  // namespace

Result<std::optional<std::string>> threat_to_claim(const Write& write, const LiveObjects& live) {
  const auto claim = write.key.starts_with(key_of(write.root, kClaims, ""))
                         ? read_metadata(write.value)
                         : std::nullopt;
  if (!claim) return std::nullopt;
  return check_owners(claim->owners, {write.root, namespace_in(write.key, write.root)}, live);
}

Result<SkipReason> reason_to_skip(const Write& write, const LiveObjects& live) {
  if (is_foreign_json(write)) return std::nullopt;
  const auto old = read_metadata(write.value);
  const auto present = read_metadata(write.live_value);
  if (present && present->is_terminating) return "the live object is still terminating";
  if (old && present && old->uid != present->uid) return "the live object has another UID";
  if (old && old->is_terminating) return "the source has no version without a deletionTimestamp";
  if (!write.live_value.empty() && !write.overwrites) return std::nullopt;
  const Scope scope{write.root, namespace_in(write.key, write.root)};
  TRY_ASSIGN(SkipReason reason, check_namespace(scope, live));
  if (reason) return reason;
  if (old && present && old->owners != present->owners) {
    TRY_ASSIGN(reason, check_owners(old->owners, scope, live));
    if (reason) return "Kubernetes could delete the live object: " + *reason;
  }
  return check_volume(write, live);
}

}  // namespace etcd::kube
