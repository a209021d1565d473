#include "node/applying/v2_data.h"

#include <set>

#include "apply/legacy_request.h"
#include "base/go_text.h"

namespace etcd::node {

namespace {

constexpr std::size_t kNamedV2Keys = 3;
constexpr std::string_view kV2Keys = "/1";

// A deletion counts only if it is certain to succeed. Keys with a TTL count as present.
void follow_v2_write(const apply::LegacyRequest& request, std::set<std::string>& keys) {
  if (!request.path.starts_with(std::string(kV2Keys) + "/")) return;
  std::string key(request.path.substr(kV2Keys.size()));
  if (request.method == "POST") key += "/*";
  if (request.method != "DELETE") {
    if (!request.is_directory) keys.insert(key);
  } else if (!request.is_conditional) {
    keys.erase(key);
    if (request.is_recursive) keys.erase(keys.lower_bound(key + '/'), keys.lower_bound(key + '0'));
  }
}

}  // namespace

Status check_no_v2_keys(const Result<cluster::V2Store>& store,
                        const std::vector<raft::Entry>& entries) {
  const std::string advice =
      "; etcd++ has no v2 API, and would drop them. Move them to the v3 API and delete them, or "
      "give them up with --v2-deprecation=write-only-drop-data";
  if (!store && store.error().code == Errc::kInvalid) {
    return fail(Errc::kUnsupported, "the v2 store cannot be read (" + describe(store.error()) +
                                        "), so it may have keys" + advice);
  }
  std::set<std::string> keys;
  if (store) keys.insert(store->keys.begin(), store->keys.end());
  for (const raft::Entry& entry : entries) {
    if (entry.type != raft::EntryType::kNormal) continue;
    const auto request = apply::decode_legacy_request(entry.data.view());
    if (request && request->kind == apply::LegacyRequest::Kind::kWrite)
      follow_v2_write(*request, keys);
  }
  if (keys.empty()) return {};
  std::string named;
  std::size_t count = 0;
  for (auto key = keys.begin(); key != keys.end() && count < kNamedV2Keys; ++key, ++count)
    named += (count == 0 ? "" : ", ") + base::go_quote(*key);
  if (count < keys.size()) named += " and " + std::to_string(keys.size() - count) + " more";
  return fail(Errc::kUnsupported, "the v2 store has keys (" + named + ")" + advice);
}

}  // namespace etcd::node
