#include "utl/put_back/put_back.h"

#include <algorithm>
#include <map>
#include <set>
#include <span>
#include <utility>
#include <vector>

#include "cli/quota_filter.h"
#include "client/call_all.h"
#include "client/range_reader.h"
#include "kube/dependencies.h"
#include "kube/keys.h"
#include "utl/put_back/rules.h"

namespace etcd::utl {

namespace {

using client::KeyValue;

constexpr std::size_t kKeysPerRead = 100;  // servers allow 128 operations by default
constexpr std::size_t kBytesPerRead = std::size_t{4} << 20;
constexpr std::size_t kKeysPerWrite = 16 * client::kMaxRequestsInFlight;
constexpr std::size_t kBytesPerWrite = 4 * client::kMaxBytesInFlight;

// A key that is missing, or has another value.
struct DifferingKey {
  const PastKeys::Entry* past;
  std::int64_t seen = 0;       // the key's present revision; 0: it does not exist
  std::int64_t lease = 0;      // Its present lease, which it keeps.
  std::string_view root = {};  // It is empty unless the key is a Kubernetes object.
  bool is_unreadable = false;
  bool is_written = false;

  const std::string& key() const { return past->first; }
};

// Splits off a batch of at least one key.
template <typename Item, typename EntryOf>
std::span<const Item> take_batch(std::span<const Item>& left, std::size_t max_keys,
                                 std::size_t max_bytes, const EntryOf& entry_of) {
  std::size_t count = 0;
  for (std::size_t bytes = 0; count < std::min(left.size(), max_keys) && bytes < max_bytes; ++count)
    bytes += entry_of(left[count]).second.value.size;
  return std::exchange(left, left.subspan(count)).first(count);
}

class PutBack {
 public:
  PutBack(client::Client& client, const Past& past, const PutBackOptions& options,
          const PutBackEvents& events)
      : client_(client), past_(past), options_(options), events_(events) {}

  Result<PutBackCounts> run() {
    TRY(compare_all());
    TRY(skip_lacking_objects());
    TRY(count_added_keys());
    report_differences();
    for (const std::string_view root : roots_)
      TRY(find_endangered_volumes(target_, root, losses_, events_.on_volume));
    const std::set<std::string_view> guarded = roots_to_guard();
    counts_.needs_stopped_controllers = !guarded.empty();
    if (!options_.writes) return counts_;
    for (const std::string_view root : guarded) TRY(target_.check_controllers_are_stopped(root));
    TRY(write_step(plain_keys_));
    for (std::vector<std::size_t>& step : dependencies_.steps()) {
      for (std::size_t& number : step) number = objects_[number];
      TRY(write_step(step));
    }
    return counts_;
  }

 private:
  Status compare_all() {
    std::vector<const PastKeys::Entry*> entries = past_.keys.in_order_of_creation();
    counts_.with_lease = std::erase_if(entries, [](auto* one) { return one->second.lease != 0; });
    std::erase_if(entries, [](auto* one) { return kube::is_controller_lease(one->first); });
    cli::QuotaFilter quotas(past_.selection.prefixes);
    std::erase_if(entries, [&](auto* one) { return quotas.leaves_out(one->first); });
    counts_.keys = entries.size();
    for (const PastKeys::Entry* const entry : entries) target_.note_root_in(entry->first);
    const auto entry_of = [](const PastKeys::Entry* one) -> const auto& {
      return *one;
    };
    for (std::span<const PastKeys::Entry* const> left = entries; !left.empty();) {
      const auto batch = take_batch(left, kKeysPerRead, kBytesPerRead, entry_of);
      client::TxnRequest request;
      for (const PastKeys::Entry* const entry : batch)
        request.success.emplace_back().request_range.emplace().key = entry->first;
      auto present = client_.call(request);
      if (!present) return fail(Errc::kIo, present.error().text());
      present->responses.resize(batch.size());
      for (std::size_t i = 0; i < batch.size(); ++i) {
        const auto& range = present->responses[i].response_range;
        TRY(compare(*batch[i], range && !range->kvs.empty() ? &range->kvs.front() : nullptr));
      }
    }
    return {};
  }

  // Notes a difference, and whether it is to be written. `live` is null if the key is missing.
  Status compare(const PastKeys::Entry& entry, const KeyValue* live) {
    TRY_ASSIGN(const KeyValue kv, past_.keys.read(entry));
    DifferingKey found{.past = &entry, .is_written = live == nullptr || options_.overwrites};
    const bool is_equal = live != nullptr && live->value == kv.value;
    if (is_equal && !entry.second.is_terminating) return {};
    if (live != nullptr) {
      found.seen = live->mod_revision;
      found.lease = live->lease;
    }
    if (kube::is_object(kv.key, kv.value)) return compare_object(found, kv.value, live);
    if (found.is_written) plain_keys_.push_back(differing_.size());
    differing_.push_back(found);
    return {};
  }

  Status compare_object(DifferingKey found, const std::string& value, const KeyValue* live) {
    const std::string& key = found.key();
    TRY_ASSIGN(found.root, target_.root_of(key));
    roots_.insert(found.root);
    ObjectWrite write{key, found.root, kube::read_object(value, key, found.root), std::nullopt};
    if (live != nullptr) write.live = kube::read_object(live->value, key, found.root);
    if (write.old.is_readable && needs_retain(found, write.old)) {
      const auto retained = kube::with_policy_retain(value);
      if (live != nullptr && retained == live->value && !write.old.is_terminating) return {};
      write.old.is_readable = retained.has_value();
    }
    losses_.note(key, found.root, write.old, write.live);
    TRY_ASSIGN(const auto reason, rules_.reason_to_skip(write));
    if (reason) reasons_.emplace(differing_.size(), *reason);
    found.is_unreadable = !write.old.is_readable;
    found.is_written = found.is_written && !reason;
    if (found.is_written) {
      dependencies_.add(key, found.root, write.old);
      objects_.push_back(differing_.size());
    }
    differing_.push_back(found);
    return {};
  }

  static bool needs_retain(const DifferingKey& found, const kube::Object& old) {
    return kube::is_in(found.key(), found.root, kube::kVolumes) && old.reclaim_policy != "Retain";
  }

  // The selection is searched first, because another search may read a whole backup.
  Status skip_lacking_objects() {
    TRY(dependencies_.resolve(target_));
    TRY(note_in_source(past_.keys));
    if (const auto search = dependencies_.search_in_source(); !search.names.empty()) {
      const KeySelection names{.prefixes = {search.prefixes.begin(), search.prefixes.end()},
                               .names = search.names};
      TRY_ASSIGN(const PastKeys others, past_.search(names));
      TRY(note_in_source(others));
    }
    for (auto& [number, reason] : dependencies_.lacking()) {
      differing_[objects_[number]].is_written = false;
      reasons_.emplace(objects_[number], std::move(reason));
    }
    return {};
  }

  Status note_in_source(const PastKeys& keys) {
    const auto search = dependencies_.search_in_source();
    for (const PastKeys::Entry& entry : keys.entries()) {
      if (!search.names.contains(kube::name_in(entry.first))) continue;
      TRY_ASSIGN(const KeyValue kv, keys.read(entry));
      if (kube::is_object(kv.key, kv.value))
        dependencies_.note_in_source(kv.key, kube::read_object(kv.value));
    }
    return {};
  }

  Status count_added_keys() {
    std::string_view covered;  // The last prefix, since prefixes may contain each other.
    const std::set<std::string> prefixes(past_.selection.prefixes.begin(),
                                         past_.selection.prefixes.end());
    for (const std::string& prefix : prefixes) {
      if (prefix != *prefixes.begin() && prefix.starts_with(covered)) continue;
      covered = prefix;
      client::RangeRequest range = client::range_of_prefix(prefix);
      range.keys_only = true;
      TRY(target_.list(range, [&](const KeyValue& kv) {
        if (past_.selection.contains(kv.key) && !past_.keys.entries().contains(kv.key))
          ++counts_.added;
      }));
    }
    return {};
  }

  void report_differences() {
    for (std::size_t i = 0; i < differing_.size(); ++i) {
      const DifferingKey& found = differing_[i];
      Difference difference{.key = found.key(),
                            .state = found.seen == 0 ? KeyState::kMissing : KeyState::kChanged,
                            .is_unchecked = found.is_written && found.is_unreadable};
      if (const auto reason = reasons_.find(i); reason != reasons_.end())
        difference.skipped = reason->second;
      ++(found.seen == 0 ? counts_.missing : counts_.changed);
      events_.on_difference(difference);
    }
    counts_.skipped = reasons_.size();
  }

  std::set<std::string_view> roots_to_guard() const {
    std::set<std::string_view> roots;
    for (const std::size_t index : objects_) {
      const DifferingKey& found = differing_[index];
      if (found.is_written && (found.seen != 0 || !kube::is_harmless(found.key(), found.root)))
        roots.insert(found.root);
    }
    return roots;
  }

  Status write_step(std::vector<std::size_t> indexes) {
    std::erase_if(indexes, [&](std::size_t i) { return !differing_[i].is_written; });
    const auto entry_of = [&](std::size_t i) -> const auto& {
      return *differing_[i].past;
    };
    for (std::span<const std::size_t> left = indexes; !left.empty();)
      TRY(write_batch(take_batch(left, kKeysPerWrite, kBytesPerWrite, entry_of)));
    return {};
  }

  Status write_batch(std::span<const std::size_t> batch) {
    std::vector<std::string> values;
    std::vector<std::pair<const DifferingKey*, kube::Object>> retained;
    for (const std::size_t index : batch) {
      const DifferingKey& found = differing_[index];
      TRY_ASSIGN(KeyValue kv, past_.keys.read(*found.past));
      if (!found.root.empty() && kube::is_in(kv.key, found.root, kube::kVolumes)) {
        kube::Object volume = kube::read_object(kv.value, kv.key, found.root);
        if (needs_retain(found, volume)) kv.value = kube::with_policy_retain(kv.value).value();
        if (volume.erases_disk()) retained.emplace_back(&found, std::move(volume));
      }
      values.push_back(std::move(kv.value));
    }
    const std::size_t overtaken_before = counts_.overtaken;
    const auto sent = client::call_all<client::TxnRequest>(
        client_, batch.size(),
        [&](std::size_t i) { return put_if_unchanged(differing_[batch[i]], std::move(values[i])); },
        [this](const client::TxnResponse& response) {
          ++(response.succeeded ? counts_.written : counts_.overtaken);
        });
    if (!sent) return fail(Errc::kIo, sent.error().text());
    if (counts_.overtaken > overtaken_before && !differing_[batch.front()].root.empty()) {
      // The checks of the objects that follow rest on these writes.
      TRY(target_.check_controllers_stay_stopped());
      return fail(Errc::kRefused,
                  "interrupted: another client has just written one of the "
                  "Kubernetes objects; repeat the command");
    }
    for (const auto& [found, volume] : retained) {
      TRY_ASSIGN(const VolumeAdvice advice,
                 advise_on_retained(target_, found->root, kube::name_in(found->key()), volume));
      events_.on_volume(advice);
    }
    return {};
  }

  // Writes the key unless another client has written it since it was seen.
  client::SizedRequest<client::TxnRequest> put_if_unchanged(const DifferingKey& found,
                                                            std::string value) const {
    client::TxnRequest request;
    client::Compare& compare = request.compare.emplace_back();
    compare.target = client::CompareTarget::kMod;
    compare.key = found.key();
    compare.number = found.seen;
    target_.guard(request, found.root);
    const std::size_t bytes = 2 * found.key().size() + value.size();
    request.success.emplace_back().request_put =
        client::PutRequest{.key = found.key(), .value = std::move(value), .lease = found.lease};
    return {std::move(request), bytes};
  }

  client::Client& client_;
  const Past& past_;
  const PutBackOptions& options_;
  const PutBackEvents& events_;
  kube::Target target_{client_, options_.target};
  PutBackRules rules_{target_, options_};
  kube::Dependencies dependencies_{{.trusts_unreadable_owners = options_.allows_unreadable}};
  std::vector<DifferingKey> differing_;
  // These three have indexes of differing_. `objects_` is in the order of dependencies_.
  std::vector<std::size_t> plain_keys_;
  std::vector<std::size_t> objects_;
  std::map<std::size_t, std::string> reasons_;
  std::set<std::string_view> roots_;
  Losses losses_;
  PutBackCounts counts_;
};

}  // namespace

Result<PutBackCounts> put_back(client::Client& client, const Past& past,
                               const PutBackOptions& options, const PutBackEvents& events) {
  return PutBack(client, past, options, events).run();
}

}  // namespace etcd::utl
