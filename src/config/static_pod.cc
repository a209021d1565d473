#include "config/static_pod.h"

#include <yaml-cpp/yaml.h>

#include <filesystem>
#include <ranges>
#include <utility>

namespace etcd::config {

namespace {

// A missing field is an empty map, so that calls can be nested.
YAML::Node pod_field(const YAML::Node& map, const char* name) {
  return map.IsMap() && map[name] ? map[name] : YAML::Node(YAML::NodeType::Map);
}

std::string pod_text(const YAML::Node& map, const char* name) {
  return pod_field(map, name).Scalar();
}

YAML::Node named_item(const YAML::Node& list, const std::string& name) {
  for (std::size_t i = 0; list.IsSequence() && i < list.size(); ++i) {
    if (pod_text(list[i], "name") == name) return list[i];
  }
  return YAML::Node(YAML::NodeType::Null);
}

Status read_pod_command(const YAML::Node& container, StaticPod& pod) {
  for (const YAML::Node& word : pod_field(container, "command")) pod.args.push_back(word.Scalar());
  if (pod.args.empty()) pod.args = {"etcd"};
  for (const YAML::Node& word : pod_field(container, "args")) pod.args.push_back(word.Scalar());
  for (const std::string& word : pod.args) {
    if (word.find("$(") != std::string::npos)
      return fail(Errc::kInvalid, "only Kubernetes can resolve " + word);
  }
  return {};
}

Status read_pod_environment(const YAML::Node& container, StaticPod& pod) {
  if (pod_field(container, "envFrom").size() > 0)
    return fail(Errc::kInvalid, "only Kubernetes can resolve envFrom");
  for (const YAML::Node& variable : pod_field(container, "env")) {
    const std::string name = pod_text(variable, "name");
    const std::string value = pod_text(variable, "value");
    if (pod_field(variable, "valueFrom").size() == 0 && value.find("$(") == std::string::npos) {
      pod.environment.insert(pod.environment.begin(), name + "=" + value);  // the last one counts
    } else if (name.starts_with("ETCD_")) {
      return fail(Errc::kInvalid, "only Kubernetes can resolve " + name);
    }
  }
  return {};
}

Result<StaticPod> read_pod_spec(const YAML::Node& spec) {
  const YAML::Node container = named_item(pod_field(spec, "containers"), "etcd");
  if (container.IsNull()) return fail(Errc::kInvalid, "the pod has no container named etcd");
  StaticPod pod;
  TRY(read_pod_command(container, pod));
  TRY(read_pod_environment(container, pod));
  for (const YAML::Node& mount : pod_field(container, "volumeMounts")) {
    const YAML::Node volume = named_item(pod_field(spec, "volumes"), pod_text(mount, "name"));
    std::string path = pod_text(pod_field(volume, "hostPath"), "path");
    const std::string below = pod_text(mount, "subPath");
    if (!path.empty() && !below.empty()) path += "/" + below;
    pod.host_paths[pod_text(mount, "mountPath")] = std::move(path);
  }
  return pod;
}

}  // namespace

std::optional<std::string> StaticPod::on_host(const std::string& path) const {
  // The innermost mount counts, and it is sorted after those around it.
  for (const auto& [mount, host_path] : std::views::reverse(host_paths)) {
    const auto below = std::filesystem::path(path).lexically_normal().lexically_relative(mount);
    if (below.empty() || *below.begin() == "..") continue;
    if (host_path.empty()) return std::nullopt;
    return below == "." ? host_path : (host_path / below).string();
  }
  return std::nullopt;
}

Result<std::optional<StaticPod>> read_static_pod(const std::string& yaml) {
  bool is_pod = false;
  try {
    const YAML::Node document = YAML::Load(yaml);
    is_pod = pod_text(document, "kind") == "Pod";
    if (is_pod) return read_pod_spec(pod_field(document, "spec"));
  } catch (const YAML::Exception& fault) {
    if (is_pod) return fail(Errc::kInvalid, "the pod's manifest is malformed: " + fault.msg);
  }
  return std::nullopt;
}

}  // namespace etcd::config
