#include "utl/key_source.h"

#include <algorithm>
#include <tuple>
#include <utility>

#include "cli/output.h"
#include "cluster/member.h"
#include "kube/keys.h"
#include "kube/metadata.h"
#include "mvcc/key_value.h"

namespace etcd::utl {

bool KeySelection::contains(std::string_view key) const {
  return std::ranges::any_of(prefixes, [&](const std::string& prefix) {
    return kube_namespace.empty() ? key.starts_with(prefix)
                                  : kube::is_in_namespace(key, prefix, kube_namespace);
  });
}

Result<std::vector<client::KeyValue>> KeySource::read(const KeySelection& selection, Revision at) {
  TRY_ASSIGN(std::vector<client::KeyValue> keys, keys_at(selection, at));
  std::ranges::sort(keys, {}, [](const auto& kv) { return std::tie(kv.create_revision, kv.key); });
  keys.erase(std::ranges::unique(keys, {}, &client::KeyValue::key).begin(), keys.end());
  std::vector<client::KeyValue*> terminating;
  for (client::KeyValue& kv : keys) {
    if (kube::is_terminating(kv.value)) terminating.push_back(&kv);
  }
  TRY(rewind(terminating));
  return keys;
}

Status KeySource::rewind(std::vector<client::KeyValue*>& terminating) {
  for (client::KeyValue* const kv : terminating) {
    while (kv->mod_revision > kv->create_revision && kube::is_terminating(kv->value)) {
      auto found = key_at(kv->key, Revision(kv->mod_revision - 1));
      if (!found && found.error().code == Errc::kCompacted) break;
      TRY_ASSIGN(auto earlier, std::move(found));
      if (!earlier || !is_earlier_version(*earlier, *kv)) break;
      *kv = std::move(*earlier);
    }
  }
  return {};
}

bool is_earlier_version(const client::KeyValue& earlier, const client::KeyValue& later) {
  return earlier.mod_revision < later.mod_revision &&
         kube::is_same_object(earlier.value, later.value);
}

void warn_of_other_cluster(ClusterId source, ClusterId target) {
  if (source == target) return;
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
