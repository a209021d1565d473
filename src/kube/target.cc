#include "kube/target.h"

#include <algorithm>

#include "client/range_reader.h"
#include "kube/keys.h"
#include "kube/object.h"

namespace etcd::kube {

namespace {

constexpr std::chrono::milliseconds kPollInterval{250};
constexpr std::int64_t kMaxLeaseSeconds = 600;

bool is_denied(const client::Error& error) {
  return error.kind() == client::ErrorKind::kPermissionDenied;
}

tl::unexpected<Error> refusal(const std::string& cause, const char* addition = "") {
  return fail(Errc::kRefused, cause + ". " + std::string(kHowToStopControllers) + addition);
}

}  // namespace

bool is_harmless(std::string_view key, std::string_view root) {
  return is_in(key, root, kSecrets) || is_in(key, root, "configmaps/") ||
         is_in(key, root, "events/");
}

bool is_controller_lease(std::string_view key) {
  return key.ends_with(kControllerLease);
}

Error controllers_have_started() {
  return refusal("interrupted: kube-controller-manager has started", ". Then repeat the command")
      .value();
}

Result<std::optional<client::KeyValue>> Target::get(const std::string& key) {
  auto found = client_.get(key);
  if (!found && !is_denied(found.error())) return fail(Errc::kIo, found.error().text());
  return found.value_or(std::nullopt);
}

Result<bool> Target::list(const client::RangeRequest& range,
                          const std::function<void(const client::KeyValue&)>& take) {
  const auto read = client::read_range(client_, range, take);
  if (!read && !is_denied(read.error())) return fail(Errc::kIo, read.error().text());
  return read.has_value();
}

void Target::note_root_in(std::string_view key) {
  for (const std::string_view resource : {kNamespaces, kVolumes}) {
    if (const auto root = root_in(key, resource)) prefixes_[std::string(*root)].is_root = true;
  }
}

// The longest prefix with a Lease wins. The other signs can also be names of namespaces or custom
// resources, so their shortest prefix does. Without any sign, the root has one level.
Result<std::string_view> Target::root_of(std::string_view key) {
  std::string_view root = "/";
  bool is_known = false;
  const std::size_t before_name = key.rfind('/');
  for (auto end = key.find('/'); end < before_name; end = key.find('/', end + 1)) {
    auto& [name, prefix] = *prefixes_.try_emplace(std::string(key.substr(0, end + 1))).first;
    if (!prefix.seen) {
      TRY_ASSIGN(prefix.signs, read_signs(name));
      prefix.seen = std::chrono::steady_clock::now();
    }
    const bool has_lease = prefix.signs.lease_revision + prefix.signs.server_revision > 0;
    const bool has_sign = !is_known && (prefix.is_root || prefix.signs.has_live_server);
    if (has_lease || has_sign || (!is_known && root == "/")) root = name;
    is_known = is_known || has_lease || has_sign;
  }
  return root;
}

Result<Target::Signs> Target::read_signs(const std::string& root) {
  const std::string lease = key_of(root, kControllerLease, "");
  client::TxnRequest request;
  request.success.emplace_back().request_range.emplace().key = lease;
  for (const char* prefix : {"leases/kube-system/apiserver-", "masterleases/"})
    request.success.emplace_back().request_range = client::range_of_prefix(root + prefix);
  auto response = client_.call(request);
  if (!response && is_denied(response.error())) return Signs{.is_denied = true};
  if (!response) return fail(Errc::kIo, response.error().text());
  response->responses.resize(request.success.size());
  const auto keys_of = [&](std::size_t i) {
    return response->responses[i].response_range.value_or(client::RangeResponse()).kvs;
  };
  Signs signs{.has_live_server = !keys_of(2).empty()};
  for (const client::KeyValue& kv : keys_of(0)) {
    signs.lease_revision = kv.mod_revision;
    signs.lease_seconds = read_object(kv.value, lease, root).lease_seconds;
  }
  for (const client::KeyValue& kv : keys_of(1))
    signs.server_revision = std::max(signs.server_revision, kv.mod_revision);
  return signs;
}

Status Target::check_controllers_are_stopped(std::string_view root) {
  auto& [name, prefix] = *prefixes_.try_emplace(std::string(root)).first;
  if (prefix.is_checked) return {};
  const Signs& first = prefix.signs;
  const bool needs_flag = first.lease_revision == 0 && !options_.has_stopped_controllers;
  const std::chrono::seconds stated(
      std::clamp<std::int64_t>(first.lease_seconds, 0, kMaxLeaseSeconds));
  const auto end = prefix.seen.value_or(std::chrono::steady_clock::now()) +
                   std::max<std::chrono::milliseconds>(options_.observation, stated);
  for (bool waits = first.lease_revision > 0 || (needs_flag && first.server_revision > 0);;) {
    waits = waits && std::chrono::steady_clock::now() < end;
    TRY_ASSIGN(const Signs now, read_signs(name));
    if (now.lease_revision != first.lease_revision)
      return refusal("refused: kube-controller-manager renews its Lease below " + name);
    const bool has_server = now.has_live_server || now.server_revision != first.server_revision;
    if (needs_flag && (has_server || now.is_denied)) {
      return refusal(
          "refused: cannot tell whether controllers run, because " + name +
              std::string(kControllerLease) +
              (now.is_denied ? " may not be read" : " is missing beside a live API server"),
          ". Then add --controllers-stopped");
    }
    if (!waits) break;
    if (!client_.loop().run_for(kPollInterval)) return fail(Errc::kCanceled, "context canceled");
  }
  prefix.is_checked = true;
  return {};
}

void Target::guard(client::TxnRequest& write, std::string_view root) const {
  const auto prefix = prefixes_.find(root);
  if (prefix == prefixes_.end() || !prefix->second.is_checked || prefix->second.signs.is_denied)
    return;
  client::Compare& compare = write.compare.emplace_back();
  compare.target = client::CompareTarget::kMod;
  compare.key = key_of(root, kControllerLease, "");
  compare.number = prefix->second.signs.lease_revision;
}

Status Target::check_controllers_stay_stopped() {
  for (const auto& [name, prefix] : prefixes_) {
    if (!prefix.is_checked) continue;
    TRY_ASSIGN(const Signs now, read_signs(name));
    if (now.lease_revision != prefix.signs.lease_revision) return fail(controllers_have_started());
  }
  return {};
}

}  // namespace etcd::kube
