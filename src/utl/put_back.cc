#include "utl/put_back.h"

#include <algorithm>
#include <span>
#include <utility>

#include "client/call_all.h"
#include "kube/metadata.h"
#include "utl/target_objects.h"

namespace etcd::utl {

namespace {

using client::KeyValue;
using KeyIndexes = std::span<const std::size_t>;

constexpr std::size_t kKeysPerRead = 100;  // servers allow 128 operations by default

struct PlannedWrite {
  const KeyValue* kv;
  std::int64_t seen;   // the key's present revision; 0: it does not exist
  std::int64_t lease;  // Its present lease, which it keeps.
};

// Writes the key unless another client has written it since it was seen.
client::SizedRequest<client::TxnRequest> put_if_unchanged(const PlannedWrite& write) {
  const KeyValue& kv = *write.kv;
  client::TxnRequest request;
  client::Compare& compare = request.compare.emplace_back();
  compare.target = client::CompareTarget::kMod;
  compare.key = kv.key;
  compare.number = write.seen;
  request.success.emplace_back().request_put =
      client::PutRequest{.key = kv.key, .value = kv.value, .lease = write.lease};
  return {std::move(request), 2 * kv.key.size() + kv.value.size()};
}

class PutBack {
 public:
  PutBack(client::Client& client, const std::vector<KeyValue>& past, const PutBackOptions& options,
          const OnDifference& on_difference)
      : client_(client), past_(past), options_(options), on_difference_(on_difference) {}

  Result<PutBackCounts> run() {
    std::vector<kube::Object> objects;
    objects.reserve(past_.size());
    for (const KeyValue& kv : past_) {
      objects.push_back(kube::object_at(kv.key, kv.value));
      target_.note_key_of(kv);
      note_root_of(kv);
    }
    for (const kube::Step& step : kube::write_order(objects)) TRY(take_step(step));
    return counts_;
  }

 private:
  // The key of a namespace shows the API server's --etcd-prefix.
  void note_root_of(const KeyValue& kv) {
    const auto root = kube::root_in(kv.key, kube::kNamespaces);
    if (root && kube::read_metadata(kv.value) && std::ranges::count(roots_, *root) == 0)
      roots_.emplace_back(*root);
  }

  // An unknown root is taken to have one level, as /registry/ has.
  std::string_view root_of(const KeyValue& kv) const {
    for (const std::string& root : roots_) {
      if (kv.key.starts_with(root)) return root;
    }
    const std::size_t slash = kv.key.find('/', 1);
    if (slash == std::string::npos || !kube::read_metadata(kv.value)) return kube::kDefaultRoot;
    return std::string_view(kv.key).substr(0, slash + 1);
  }

  // The checks come after the pause, so that they see how the controllers have reacted.
  Status take_step(const kube::Step& step) {
    if (step.needs_pause && options_.writes) TRY(pause_before(step));
    target_.forget_values();
    std::vector<PlannedWrite> writes;
    TRY(compare(step,
                [&](const KeyValue& kv, const KeyValue* live) { return plan(kv, live, writes); }));
    if (!options_.writes) {
      for (const PlannedWrite& write : writes) target_.assume(*write.kv);
      return {};
    }
    const auto sent = client::call_all<client::TxnRequest>(
        client_, writes.size(), [&](std::size_t i) { return put_if_unchanged(writes[i]); },
        [this](const client::TxnResponse& response) {
          ++(response.succeeded ? counts_.written : counts_.overtaken);
        });
    return sent ? Status() : fail(Errc::kIo, sent.error().text());
  }

  Status pause_before(const kube::Step& step) {
    bool may_write = false;
    TRY(compare(step, [&](const KeyValue&, const KeyValue* live) {
      may_write = may_write || live == nullptr || options_.overwrites;
      return Status();
    }));
    if (!may_write || client_.loop().run_for(options_.cache_pause)) return {};
    return fail(Errc::kCanceled, "context canceled");
  }

  // Calls `differs` for each key of the step that is not as it should be. `live` may be null.
  Status compare(const kube::Step& step,
                 const std::function<Status(const KeyValue& kv, const KeyValue* live)>& differs) {
    for (KeyIndexes left = step.objects; !left.empty();) {
      const KeyIndexes batch = left.first(std::min(left.size(), kKeysPerRead));
      left = left.subspan(batch.size());
      client::TxnRequest request;
      for (const std::size_t index : batch)
        request.success.emplace_back().request_range.emplace().key = past_[index].key;
      auto present = client_.call(request);
      if (!present) return fail(Errc::kIo, present.error().text());
      present->responses.resize(batch.size());
      for (std::size_t i = 0; i < batch.size(); ++i) {
        const KeyValue& kv = past_[batch[i]];
        const auto& range = present->responses[i].response_range;
        const KeyValue* const live = range && !range->kvs.empty() ? &range->kvs.front() : nullptr;
        if (live == nullptr || live->value != kv.value || kube::is_terminating(kv.value))
          TRY(differs(kv, live));
      }
    }
    return {};
  }

  // Reports a difference, and adds the key to `writes` if it is wanted and safe.
  Status plan(const KeyValue& kv, const KeyValue* live, std::vector<PlannedWrite>& writes) {
    const bool is_missing = live == nullptr;
    const kube::Write write{.key = kv.key,
                            .value = kv.value,
                            .live_value = is_missing ? std::string_view() : live->value,
                            .overwrites = options_.overwrites,
                            .root = root_of(kv)};
    TRY_ASSIGN(const kube::SkipReason reason, kube::reason_to_skip(write, target_.reader()));
    TRY_ASSIGN(const auto threat, kube::threat_to_claim(write, target_.reader()));
    ++(is_missing ? counts_.missing : counts_.changed);
    on_difference_(
        {.key = kv.key,
         .state = is_missing ? KeyState::kMissing : KeyState::kChanged,
         .skipped = reason,
         .threat = is_missing && !reason ? threat : std::nullopt,
         .is_unchecked = kube::is_opaque(kv.value) || kube::is_opaque(write.live_value)});
    if (reason) {
      ++counts_.skipped;
    } else if (is_missing) {
      writes.push_back({&kv, 0, 0});
    } else if (options_.overwrites) {
      writes.push_back({&kv, live->mod_revision, live->lease});
    }
    return {};
  }

  client::Client& client_;
  const std::vector<KeyValue>& past_;
  const PutBackOptions& options_;
  const OnDifference& on_difference_;
  std::vector<std::string> roots_ = options_.kube_roots;
  TargetObjects target_{client_};
  PutBackCounts counts_;
};

}  // namespace

Result<PutBackCounts> put_back(client::Client& client, const std::vector<KeyValue>& past,
                               const PutBackOptions& options, const OnDifference& on_difference) {
  return PutBack(client, past, options, on_difference).run();
}

}  // namespace etcd::utl
