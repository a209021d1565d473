#include "utl/target_objects.h"

#include <utility>

namespace etcd::utl {

namespace {

constexpr std::int64_t kNamesPerPage = 5000;

Result<client::RangeResponse> read_permitted(client::Client& cluster,
                                             const client::RangeRequest& request) {
  auto response = cluster.call(request);
  if (response) return std::move(*response);
  if (response.error().kind() == client::ErrorKind::kPermissionDenied)
    return client::RangeResponse();
  return fail(Errc::kIo, response.error().text());
}

}  // namespace

kube::LiveObjects TargetObjects::reader() {
  return {.value_of = [this](const std::string& key) { return value_of(key); },
          .keys_of = [this](auto root, const auto& owner) { return keys_of(root, owner); }};
}

void TargetObjects::note_key_of(const client::KeyValue& object) {
  if (const auto metadata = kube::read_metadata(object.value))
    keys_by_uid_[metadata->uid].push_back(object.key);
}

Result<std::string> TargetObjects::value_of(const std::string& key) {
  if (const auto found = assumed_.find(key); found != assumed_.end())
    return std::string(found->second);
  if (const auto found = values_.find(key); found != values_.end()) return found->second;
  TRY_ASSIGN(const auto read, read_permitted(client_, {.key = key, .range_end = {}}));
  return values_[key] = read.kvs.empty() ? "" : read.kvs.front().value;
}

Result<std::vector<std::string>> TargetObjects::keys_of(std::string_view root,
                                                        const kube::Owner& owner) {
  const auto known = keys_by_uid_.find(owner.uid);
  const bool is_known = known != keys_by_uid_.end();
  if (!is_known && listed_roots_.emplace(root).second) TRY(list_keys(std::string(root)));
  std::vector<std::string> keys = is_known ? known->second : keys_by_name_[owner.name];
  std::erase_if(keys, [&](const std::string& key) { return !key.starts_with(root); });
  return keys;
}

Status TargetObjects::list_keys(const std::string& root) {
  client::RangeRequest request{.key = root,
                               .range_end = client::end_of_prefix(root),
                               .limit = kNamesPerPage,
                               .keys_only = true};
  for (;;) {
    TRY_ASSIGN(const client::RangeResponse page, read_permitted(client_, request));
    for (const client::KeyValue& kv : page.kvs)
      keys_by_name_[std::string(kube::name_in(kv.key))].push_back(kv.key);
    if (!page.more || page.kvs.empty()) return {};
    request.key = page.kvs.back().key + '\0';
  }
}

}  // namespace etcd::utl
