#include "utl/put_back/volumes.h"

#include <utility>
#include <vector>

#include "client/range_reader.h"
#include "kube/keys.h"

namespace etcd::utl {

namespace {

// Returns an empty text only if the claim exists with the UID that the volume names, and stays. An
// unreadable claim passes if `losses` are given, and show no change of it.
Result<std::string> problem_of_claim(kube::Target& target, std::string_view root,
                                     const kube::Reference& claim, const Losses* losses) {
  if (claim.uid.empty()) return "it has no claim";
  const std::string subject = "its claim " + claim.name;
  const std::string key = kube::key_of(root, kube::kClaims, claim.name);
  TRY_ASSIGN(const auto live, target.get(key));
  if (!live) return subject + " is missing";
  const kube::Object object = kube::read_object(live->value);
  if (object.is_readable && object.uid != claim.uid) return subject + " has another UID";
  if (object.is_terminating) return subject + " is terminating";
  const std::string within =
      kube::key_of(root, kube::kNamespaces, claim.name.substr(0, claim.name.find('/')));
  TRY_ASSIGN(const auto around, target.get(within));
  if (around && kube::is_terminating(around->value))
    return "the namespace of " + subject + " is terminating";
  if (losses == nullptr) return object.is_readable ? "" : subject + " is unreadable";
  if (losses->may_be_ending.contains(key) || losses->may_be_ending.contains(within))
    return subject + " or its namespace may be terminating";
  return "";
}

}  // namespace

void Losses::note(std::string_view key, std::string_view root, const kube::Object& old,
                  const std::optional<kube::Object>& live) {
  const bool may_end = live && (!live->is_readable || live->is_terminating);
  if (kube::is_in(key, root, kube::kClaims)) {
    if (live && !may_end && live->uid == old.uid) return;
    volumes.insert(old.volume_name);
    has_unknown_volumes = has_unknown_volumes || !old.is_readable;
  } else if (kube::is_in(key, root, kube::kNamespaces) && may_end) {
    has_unknown_volumes = true;
  } else {
    return;
  }
  if (may_end) may_be_ending.emplace(key);
}

Status find_endangered_volumes(kube::Target& target, std::string_view root, const Losses& losses,
                               const std::function<void(const VolumeAdvice&)>& report) {
  std::vector<std::pair<std::string, kube::Object>> volumes;
  const auto note = [&](const client::KeyValue& kv) {
    kube::Object volume = kube::read_object(kv.value, kv.key, root);
    std::string name(kube::name_in(kv.key));
    if (volume.is_readable ? volume.erases_disk() && !volume.claim.uid.empty()
                           : losses.has_unknown_volumes || losses.volumes.contains(name)) {
      volumes.emplace_back(std::move(name), std::move(volume));
    }
  };
  TRY(target.list(client::range_of_prefix(kube::key_of(root, kube::kVolumes, "")), note));
  for (const auto& [name, volume] : volumes) {
    std::string problem = "it is unreadable, and its claim may be deleted";
    if (volume.is_readable) {
      TRY_ASSIGN(problem, problem_of_claim(target, root, volume.claim, &losses));
    }
    if (problem.empty() && volume.is_terminating) problem = "the volume is terminating";
    if (!problem.empty()) report({VolumeAdvice::Kind::kEndangered, name, problem, "Retain"});
  }
  return {};
}

Result<VolumeAdvice> advise_on_retained(kube::Target& target, std::string_view root,
                                        std::string_view name, const kube::Object& volume) {
  VolumeAdvice advice{.kind = VolumeAdvice::Kind::kRetained, .name = std::string(name)};
  TRY_ASSIGN(advice.problem, problem_of_claim(target, root, volume.claim, nullptr));
  if (advice.problem.empty()) advice.policy = volume.reclaim_policy;
  return advice;
}

}  // namespace etcd::utl
