#include "kube/dependencies.h"

#include <algorithm>

#include "base/go_text.h"
#include "client/range_reader.h"
#include "kube/keys.h"

namespace etcd::kube {

namespace {

constexpr int kMaxOwnerDepth = 64;  // It also ends cycles.
// The owners of an unreadable object are unknown, so it follows all that could be one.
constexpr int kUnreadableStep = 100;
constexpr int kVolumeStep = 200;

std::size_t hash_of_uid(const std::string& uid) {
  return std::hash<std::string>()(uid) | 1;
}

std::size_t hash_of_uid(const Object& object) {
  return object.is_readable ? hash_of_uid(object.uid) : 0;
}

// Most resources are named by the plural of their kind, as NetworkPolicy is by networkpolicies.
bool may_have_kind(std::string_view key, const std::string& kind) {
  const std::string stem = "/" + base::lower_case(kind.substr(0, kind.size() - 1));
  return key.substr(0, key.rfind('/')).find(stem) != key.npos;
}

}  // namespace

void Dependencies::add(std::string_view key, std::string_view root, const Object& object) {
  const std::string own_namespace(namespace_in(key, root));
  const auto need = [&](const Reference& to, std::string_view resource, const std::string& within) {
    if (to.name.empty()) return;
    Need& added = needs_[{to.name, root, within, resource, to.uid, to.kind}];
    added.dependents.push_back(entries_.size());
    if (!resource.empty())
      added.key = key_of(root, resource, within.empty() ? to.name : within + "/" + to.name);
  };
  for (const Reference& owner : object.owners) need(owner, "", own_namespace);
  need(object.account, "serviceaccounts/", own_namespace);
  need({.name = own_namespace}, kNamespaces, "");
  const bool is_late = !object.is_readable && !is_in(key, root, kNamespaces);
  const int step = is_in(key, root, kVolumes) ? kVolumeStep : is_late ? kUnreadableStep : 0;
  roots_.insert(root);
  entries_.push_back({key, hash_of_uid(object), step});
}

// An owner is in the namespace of its dependent, or in none.
template <typename Take>
void Dependencies::match(std::string_view key, std::size_t uid_hash, const Take& take) {
  const std::string name(name_in(key));
  for (const std::string_view root : roots_) {
    const std::string within(namespace_in(key, root));
    const auto is_near = [&](const Wanted& wanted) {
      return wanted.name == name && wanted.root == root && key.starts_with(root) &&
             (within.empty() || wanted.kube_namespace == within);
    };
    for (auto at = needs_.lower_bound({name, root, within, {}, {}, {}});
         at != needs_.end() && is_near(at->first); ++at) {
      auto& [wanted, need] = *at;
      const bool is_owner = wanted.resource.empty();
      if (!is_owner && key != need.key) continue;
      const bool is_trusted = uid_hash == 0 && (!is_owner || options_.trusts_unreadable_owners);
      if (wanted.uid.empty() || uid_hash == hash_of_uid(wanted.uid)) {
        take(need, Match::kSame);
      } else if (!is_owner || may_have_kind(key, wanted.kind)) {
        take(need, is_trusted      ? Match::kSame
                   : uid_hash == 0 ? Match::kUnreadable
                                   : Match::kOtherUid);
      }
    }
  }
}

Status Dependencies::resolve(Target& target) {
  for (std::size_t i = 0; i < entries_.size(); ++i) {
    match(entries_[i].key, entries_[i].uid_hash, [&](Need& need, Match found) {
      if (found == Match::kSame) need.provider = i;
      if (found == Match::kUnreadable) need.problem = "is unreadable";
      if (found != Match::kOtherUid) need.key = entries_[i].key;
    });
  }
  std::set<std::string> keys;
  std::map<std::string_view, std::set<std::string, std::less<>>> owners_by_root;
  for (const auto& [wanted, need] : needs_) {
    if (!need.key.empty()) keys.insert(need.key);
    if (need.key.empty()) owners_by_root[wanted.root].insert(wanted.name);
  }
  for (const auto& [root, names] : owners_by_root) {
    client::RangeRequest range = client::range_of_prefix(root);
    range.keys_only = true;
    TRY(target.list(range, [&, &wanted = names](const client::KeyValue& kv) {
      if (wanted.contains(name_in(kv.key))) keys.insert(kv.key);
    }));
  }
  for (const std::string& key : keys) {
    TRY_ASSIGN(const auto live, target.get(key));
    if (live) note_live(*live);
  }
  return {};
}

void Dependencies::note_live(const client::KeyValue& kv) {
  const Object object = read_object(kv.value);
  match(kv.key, hash_of_uid(object), [&](Need& need, Match found) {
    if (found != Match::kSame && !need.key.empty() && need.key != kv.key) return;
    need.key = kv.key;
    need.is_live = found == Match::kSame && !object.is_terminating;
    need.is_in_source = true;  // Even a namespace that the source lacks may not be terminating.
    need.problem = found == Match::kSame       ? "is still terminating"
                   : found == Match::kOtherUid ? "has another UID"
                                               : "is unreadable";
  });
}

Dependencies::Search Dependencies::search_in_source() const {
  Search search;
  for (const auto& [wanted, need] : needs_) {
    if (need.is_live || need.provider || need.is_in_source) continue;
    search.prefixes.insert(key_of(wanted.root, wanted.resource, ""));
    search.names.insert(wanted.name);
  }
  return search;
}

void Dependencies::note_in_source(std::string_view key, const Object& object) {
  match(key, hash_of_uid(object), [&](Need& need, Match found) {
    if (found == Match::kOtherUid || need.is_in_source) return;
    need.key = key;
    need.is_in_source = true;
  });
}

std::map<std::size_t, std::string> Dependencies::lacking() const {
  using Found = const std::pair<const Wanted, Need>*;
  std::vector<Found> unmet;
  std::multimap<std::size_t, Found> by_provider;
  for (const auto& entry : needs_) {
    const auto& [wanted, need] = entry;
    const bool is_optional = wanted.resource == kNamespaces && !options_.needs_all_namespaces;
    if (need.is_live) continue;
    if (need.provider) by_provider.emplace(*need.provider, &entry);
    if (!need.provider && (need.is_in_source || !is_optional)) unmet.push_back(&entry);
  }
  std::map<std::size_t, std::string> reasons;
  while (!unmet.empty()) {
    const auto& [wanted, need] = *unmet.back();
    unmet.pop_back();
    const std::string name = need.key.empty() ? wanted.kind + " " + wanted.name : need.key;
    const std::string reason =
        (wanted.resource.empty() ? "the owner " : "") + name + " " + std::string(need.problem);
    for (const std::size_t dependent : need.dependents) {
      if (!reasons.emplace(dependent, reason).second) continue;
      for (auto [at, end] = by_provider.equal_range(dependent); at != end; ++at)
        unmet.push_back(at->second);
    }
  }
  return reasons;
}

std::vector<std::vector<std::size_t>> Dependencies::steps() const {
  std::vector<int> step_of, before;
  for (const Entry& entry : entries_) step_of.push_back(entry.lowest_step);
  for (int depth = 0; depth < kMaxOwnerDepth && step_of != before; ++depth) {
    before = step_of;
    for (const auto& [wanted, need] : needs_) {
      if (!need.provider) continue;
      for (const std::size_t dependent : need.dependents)
        step_of[dependent] = std::max(step_of[dependent], before[*need.provider] + 1);
    }
  }
  std::vector<std::vector<std::size_t>> steps(kVolumeStep + kMaxOwnerDepth + 1);
  for (std::size_t i = 0; i < step_of.size(); ++i)
    steps[static_cast<std::size_t>(step_of[i])].push_back(i);
  std::erase_if(steps, [](const auto& step) { return step.empty(); });
  return steps;
}

}  // namespace etcd::kube
