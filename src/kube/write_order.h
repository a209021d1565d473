// The order in which objects are written into a cluster whose controllers run.
//
// The garbage collector deletes an object whose owner is missing, so owners come first. But a
// ReplicaSet that finds no pods creates new ones. So namespaces come after their content: the API
// server rejects new objects in a namespace that does not exist. Before the namespaces there is a
// pause, in which the controllers' caches receive the content.
//
// Kubernetes may erase the disk of a PersistentVolume whose claim is missing. So volumes come last,
// after another pause. Only the objects that a volume owns follow it.
#pragma once

#include <chrono>
#include <cstddef>
#include <span>
#include <string_view>
#include <vector>

namespace etcd::kube {

// Long enough for a watch that has fallen behind to be opened again.
inline constexpr std::chrono::seconds kCachePause{5};

struct Object {
  std::string_view value;
  bool is_namespace = false;
  bool is_volume = false;
};

// The key shows the kind of object, below any root, and also if the value is encrypted.
Object object_at(std::string_view key, std::string_view value);

// A step begins when all writes of the step before are acknowledged.
struct Step {
  std::vector<std::size_t> objects = {};  // indexes, ascending
  bool needs_pause = false;               // before it
};

// Owners that are not among `objects` are taken to exist. Values of other programs than Kubernetes
// are in the first step.
std::vector<Step> write_order(std::span<const Object> objects);

// True if the object may be written before all others, whatever they are.
bool may_come_first(const Object& object);

}  // namespace etcd::kube
