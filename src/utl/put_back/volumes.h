// What `put-back` tells the operator about PersistentVolumes.
//
// With the policy Delete or Recycle, Kubernetes erases the disk of a volume that has lost its
// claim, and no backup of etcd brings that disk back. So `put-back` writes each volume with the
// policy Retain, and leaves the old policy to the operator. Errors: those of kube::Target.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <set>
#include <string>
#include <string_view>

#include "base/result.h"
#include "kube/object.h"
#include "kube/target.h"

namespace etcd::utl {

struct VolumeAdvice {
  enum class Kind : std::uint8_t {
    kEndangered,  // A live volume needs the policy Retain.
    kRetained,    // The volume was written with that policy.
  };
  Kind kind;
  std::string name;
  std::string problem = {};  // Why its claim does not protect it; empty if the claim does.
  std::string policy = {};   // The policy that the operator should set; empty if none.
};

// What the differences between the source and the target say where objects are unreadable.
struct Losses {
  // `live` is empty if the key is missing.
  void note(std::string_view key, std::string_view root, const kube::Object& old,
            const std::optional<kube::Object>& live);

  std::set<std::string> volumes;        // Their claims are deleted.
  bool has_unknown_volumes = false;     // Any unreadable volume may lose its claim.
  std::set<std::string> may_be_ending;  // These claims and namespaces are changed and unreadable.
};

// Reports the live volumes below `root` whose disk Kubernetes may erase.
Status find_endangered_volumes(kube::Target& target, std::string_view root, const Losses& losses,
                               const std::function<void(const VolumeAdvice&)>& report);

// The advice for a volume that was written with the policy Retain instead of its own.
Result<VolumeAdvice> advise_on_retained(kube::Target& target, std::string_view root,
                                        std::string_view name, const kube::Object& volume);

}  // namespace etcd::utl
