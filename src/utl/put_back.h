// Puts keys of the past back into a running cluster, as ordinary writes.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"
#include "client/client.h"
#include "kube/keys.h"
#include "kube/write_guard.h"
#include "kube/write_order.h"

namespace etcd::utl {

enum class KeyState : std::uint8_t { kMissing, kChanged };

struct PutBackOptions {
  bool writes = false;      // the missing keys; false: only compares
  bool overwrites = false;  // the changed ones, too
  std::vector<std::string> kube_roots = {std::string(kube::kDefaultRoot)};
  std::chrono::milliseconds cache_pause = kube::kCachePause;
};

struct PutBackCounts {
  std::size_t missing = 0;
  std::size_t changed = 0;
  std::size_t written = 0;
  std::size_t overtaken = 0;  // left alone, since somebody else wrote them in between
  std::size_t skipped = 0;    // These keys also count as missing or changed.
};

struct Difference {
  std::string_view key;
  KeyState state;
  kube::SkipReason skipped = {};
  std::optional<std::string> threat = {};  // See kube::threat_to_claim().
  bool is_unchecked = false;  // The old or the live value is opaque: see kube::is_opaque().
};
using OnDifference = std::function<void(const Difference&)>;

// Compares `past` with the cluster's present keys, calls `on_difference` for each that is missing
// or has another value, and writes what `options` say. The keys are sent in the steps of
// kube/write_order.h, and within a step in the order of `past`. Each gets a revision of its own:
// Kubernetes resumes a watch after the last revision that it has seen, and would miss other keys of
// that revision. After an error it can be retried: only the remainder is written then.
// It skips the objects that kube/write_guard.h rejects. Errors: kIo with the cluster's text.
Result<PutBackCounts> put_back(client::Client& client, const std::vector<client::KeyValue>& past,
                               const PutBackOptions& options, const OnDifference& on_difference);

}  // namespace etcd::utl
