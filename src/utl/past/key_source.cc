#include "utl/past/key_source.h"

#include <algorithm>
#include <utility>

#include "cli/output.h"
#include "cluster/member.h"
#include "kube/keys.h"
#include "kube/object.h"
#include "mvcc/key_value.h"

namespace etcd::utl {

bool KeySelection::contains(std::string_view key) const {
  if (!names.empty() && !names.contains(kube::name_in(key))) return false;
  return std::ranges::any_of(prefixes, [&](const std::string& prefix) {
    return kube_namespace.empty() ? key.starts_with(prefix)
                                  : kube::is_in_namespace(key, prefix, kube_namespace);
  });
}

Result<PastKeys> KeySource::read(const KeySelection& selection, Revision at) {
  PastKeys keys;
  TRY_ASSIGN(const std::string source, add_keys(selection, at, keys));
  if (selection.names.empty()) cli::note(source);
  Terminating terminating;
  for (const PastKeys::Entry& entry : keys.entries()) {
    if (selection.rewinds_terminating && entry.second.is_terminating) terminating.push_back(&entry);
  }
  TRY(rewind(terminating, keys));
  return keys;
}

Status KeySource::rewind(Terminating& objects, PastKeys& keys) {
  for (const PastKeys::Entry* const entry : objects) {
    const auto& [key, version] = *entry;
    for (bool has_earlier = true;
         has_earlier && version.is_terminating && version.mod_revision > version.create_revision;) {
      auto found = key_at(key, Revision(version.mod_revision - 1));
      if (!found && found.error().code == Errc::kCompacted) break;
      TRY_ASSIGN(const auto earlier, std::move(found));
      if (!earlier) break;
      TRY_ASSIGN(has_earlier, take_earlier_version(*earlier, keys));
    }
  }
  return {};
}

Result<bool> take_earlier_version(const client::KeyValue& earlier, PastKeys& keys) {
  const auto later = keys.entries().find(earlier.key);
  if (later == keys.entries().end()) return false;
  TRY_ASSIGN(const client::KeyValue kv, keys.read(*later));
  if (earlier.mod_revision >= kv.mod_revision || !kube::is_same_object(earlier.value, kv.value))
    return false;
  TRY(keys.put(earlier));
  return true;
}

void warn_of_other_cluster(ClusterId source, std::optional<ClusterId> target) {
  if (source == target.value_or(source)) return;
  cli::note("Warning: the keys come from cluster " + cluster::to_hex(source) +
            ", which is not the target. Unless a restore has changed the ID, check the endpoints.");
}

Result<client::KeyValue> decode_past_key(std::string_view record) {
  TRY_ASSIGN(const mvcc::KeyValue kv, mvcc::decode_key_value(record));
  return client::KeyValue{.key = std::string(kv.key),
                          .create_revision = kv.create_revision.value,
                          .mod_revision = kv.mod_revision.value,
                          .value = std::string(kv.value),
                          .lease = kv.lease.value};
}

}  // namespace etcd::utl
