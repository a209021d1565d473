#include "utl/put_back.h"

#include <algorithm>
#include <span>
#include <utility>

#include "client/call_all.h"
#include "kube/metadata.h"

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

  client::Result<PutBackCounts> run() {
    std::vector<kube::Object> objects;
    objects.reserve(past_.size());
    for (const KeyValue& kv : past_) {
      objects.push_back({kv.value, is_namespace(kv.key)});
      if (!options_.writes || !objects.back().is_namespace) continue;
      if (const auto checked = check_not_terminating(kv.key); !checked)
        return tl::unexpected(checked.error());
    }
    for (const kube::Step& step : kube::write_order(objects)) {
      if (const auto done = take_step(step); !done) return tl::unexpected(done.error());
    }
    return counts_;
  }

 private:
  bool is_namespace(std::string_view key) const {
    return std::ranges::any_of(options_.kube_roots, [&](const std::string& root) {
      return kube::is_namespace_key(key, root);
    });
  }

  client::Result<void> check_not_terminating(const std::string& key) {
    const auto present = client_.get(key);
    if (!present) return tl::unexpected(present.error());
    const auto metadata = kube::read_metadata(present->value_or(KeyValue{}).value);
    if (!metadata || !metadata->is_terminating) return {};
    return tl::unexpected(client::Error{
        client::Code::kFailedPrecondition,
        key + " is still terminating, so Kubernetes would delete its objects again; wait until it "
              "is gone, or delete this key if finalizers hold it"});
  }

  client::Result<void> take_step(const kube::Step& step) {
    std::vector<PlannedWrite> writes;
    for (KeyIndexes left = step.objects; !left.empty();) {
      const KeyIndexes batch = left.first(std::min(left.size(), kKeysPerRead));
      left = left.subspan(batch.size());
      if (auto compared = compare(batch, writes); !compared) return compared;
    }
    if (step.needs_pause && !writes.empty() && !client_.loop().run_for(options_.cache_pause))
      return tl::unexpected(client::Error{client::Code::kCanceled, "context canceled"});
    return client::call_all<client::TxnRequest>(
        client_, writes.size(), [&](std::size_t i) { return put_if_unchanged(writes[i]); },
        [this](const client::TxnResponse& response) {
          ++(response.succeeded ? counts_.written : counts_.overtaken);
        });
  }

  // Reports the differences, and adds those that the options want written to `writes`.
  client::Result<void> compare(KeyIndexes batch, std::vector<PlannedWrite>& writes) {
    client::TxnRequest request;
    for (const std::size_t index : batch)
      request.success.emplace_back().request_range.emplace().key = past_[index].key;
    auto present = client_.call(request);
    if (!present) return tl::unexpected(std::move(present.error()));
    present->responses.resize(batch.size());
    for (std::size_t i = 0; i < batch.size(); ++i) {
      const KeyValue& kv = past_[batch[i]];
      const auto& range = present->responses[i].response_range;
      const KeyValue* const found = range && !range->kvs.empty() ? &range->kvs.front() : nullptr;
      if (found != nullptr && found->value == kv.value) continue;
      ++(found == nullptr ? counts_.missing : counts_.changed);
      on_difference_(found == nullptr ? KeyState::kMissing : KeyState::kChanged, kv);
      if (options_.writes && found == nullptr) writes.push_back({&kv, 0, 0});
      if (options_.writes && found != nullptr && options_.overwrites)
        writes.push_back({&kv, found->mod_revision, found->lease});
    }
    return {};
  }

  client::Client& client_;
  const std::vector<KeyValue>& past_;
  const PutBackOptions& options_;
  const OnDifference& on_difference_;
  PutBackCounts counts_;
};

}  // namespace

client::Result<PutBackCounts> put_back(client::Client& client, const std::vector<KeyValue>& past,
                                       const PutBackOptions& options,
                                       const OnDifference& on_difference) {
  return PutBack(client, past, options, on_difference).run();
}

}  // namespace etcd::utl
