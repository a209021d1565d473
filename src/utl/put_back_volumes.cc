#include "utl/put_back_volumes.h"

#include <utility>
#include <vector>

#include "client/range_reader.h"
#include "kube/keys.h"

namespace etcd::utl {

namespace {

// Returns an empty text only if the claim exists with the UID that the volume names, and stays.
Result<std::string> problem_of_claim(kube::Target& target, std::string_view root,
                                     const kube::Reference& claim) {
  if (claim.uid.empty()) return "it has no claim";
  const std::string subject = "its claim " + claim.name;
  TRY_ASSIGN(const auto live, target.get(kube::key_of(root, kube::kClaims, claim.name)));
  if (!live) return subject + " is missing";
  const kube::Object object = kube::read_object(live->value);
  if (!object.is_readable) return subject + " is unreadable";
  if (object.uid != claim.uid) return subject + " has another UID";
  if (object.is_terminating) return subject + " is terminating";
  const std::string within = claim.name.substr(0, claim.name.find('/'));
  TRY_ASSIGN(const auto around, target.get(kube::key_of(root, kube::kNamespaces, within)));
  const bool is_doomed = around && kube::is_terminating(around->value);
  return is_doomed ? "the namespace of " + subject + " is terminating" : "";
}

}  // namespace

Status find_endangered_volumes(kube::Target& target, std::string_view root,
                               const std::set<std::string>& of_lost_claims,
                               const std::function<void(const VolumeAdvice&)>& report) {
  std::vector<std::pair<std::string, kube::Object>> volumes;
  const auto note = [&](const client::KeyValue& kv) {
    kube::Object volume = kube::read_object(kv.value, kv.key, root);
    std::string name(kube::name_in(kv.key));
    if (volume.is_readable ? volume.erases_disk() && !volume.claim.uid.empty()
                           : of_lost_claims.contains(name)) {
      volumes.emplace_back(std::move(name), std::move(volume));
    }
  };
  TRY(target.list(client::range_of_prefix(kube::key_of(root, kube::kVolumes, "")), note));
  for (const auto& [name, volume] : volumes) {
    std::string problem = "its claim is deleted, and its policy is unreadable";
    if (volume.is_readable) {
      TRY_ASSIGN(problem, problem_of_claim(target, root, volume.claim));
    }
    // If claims are encrypted, all volumes would be named.
    if (problem.ends_with("is unreadable") && volume.is_readable) continue;
    if (problem.empty() && volume.is_terminating) problem = "the volume is terminating";
    if (!problem.empty()) report({VolumeAdvice::Kind::kEndangered, name, problem, "Retain"});
  }
  return {};
}

Result<VolumeAdvice> advise_on_retained(kube::Target& target, std::string_view root,
                                        std::string_view name, const kube::Object& volume) {
  VolumeAdvice advice{.kind = VolumeAdvice::Kind::kRetained, .name = std::string(name)};
  TRY_ASSIGN(advice.problem, problem_of_claim(target, root, volume.claim));
  if (advice.problem.empty()) advice.policy = volume.reclaim_policy;
  return advice;
}

}  // namespace etcd::utl
