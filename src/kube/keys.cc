#include "kube/keys.h"

#include "base/url.h"

namespace etcd::kube {

std::optional<std::string_view> root_in(std::string_view key, std::string_view resource) {
  key.remove_suffix(name_in(key).size());
  if (!key.ends_with(resource)) return std::nullopt;
  key.remove_suffix(resource.size());
  return key.ends_with('/') ? std::optional(key) : std::nullopt;
}

std::string_view namespace_in(std::string_view key, std::string_view root) {
  if (!key.starts_with(root)) return {};
  const auto parts = base::split(key.substr(root.size()), '/');
  if (parts.size() < 3) return {};
  // Names of groups have a dot, names of Kubernetes' own resources have none.
  const bool has_two_levels =
      parts[0] == "services" || parts[0].find('.') != std::string_view::npos;
  const std::size_t at = has_two_levels ? 2 : 1;
  return parts.size() > at + 1 ? parts[at] : std::string_view();
}

bool is_in_namespace(std::string_view key, std::string_view root, std::string_view name) {
  return namespace_in(key, root) == name || key == key_of(root, kNamespaces, name);
}

}  // namespace etcd::kube
