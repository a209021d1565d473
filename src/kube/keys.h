// The keys under which Kubernetes stores its objects: ROOT RESOURCE/[NAMESPACE/]NAME. RESOURCE is
// like configmaps, services/specs or, for custom resources, GROUP/PLURAL. ROOT is the API server's
// --etcd-prefix with a slash at its end.
#pragma once

#include <optional>
#include <string>
#include <string_view>

namespace etcd::kube {

inline constexpr std::string_view kDefaultRoot = "/registry/";
inline constexpr std::string_view kNamespaces = "namespaces/";
inline constexpr std::string_view kVolumes = "persistentvolumes/";
inline constexpr std::string_view kClaims = "persistentvolumeclaims/";
inline constexpr std::string_view kServices = "services/specs/";
inline constexpr std::string_view kSecrets = "secrets/";
// The key below the root that the active kube-controller-manager renews.
inline constexpr std::string_view kControllerLease = "leases/kube-system/kube-controller-manager";

inline std::string key_of(std::string_view root, std::string_view resource, std::string_view name) {
  return std::string(root).append(resource).append(name);
}
inline bool is_in(std::string_view key, std::string_view root, std::string_view resource) {
  return key.starts_with(root) && key.substr(root.size()).starts_with(resource);
}
inline std::string_view name_in(std::string_view key) {
  return key.substr(key.rfind('/') + 1);
}

// Returns the root if `key` belongs to `resource`, which is kNamespaces or kVolumes.
std::optional<std::string_view> root_in(std::string_view key, std::string_view resource);
// Returns an empty name for an object outside of namespaces, and for a key outside of `root`.
std::string_view namespace_in(std::string_view key, std::string_view root);
// True for the namespace `name` itself, and for all objects in it.
bool is_in_namespace(std::string_view key, std::string_view root, std::string_view name);

}  // namespace etcd::kube
