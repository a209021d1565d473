// Puts keys of the past back into a running cluster, as ordinary writes.
//
// Kubernetes objects follow three rules: no controller runs (kube/target.h), no volume can erase
// its disk (put_back_volumes.h), and nothing comes back without its owners and its namespace
// (kube/dependencies.h).
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>

#include "base/result.h"
#include "client/client.h"
#include "kube/target.h"
#include "utl/past/key_source.h"
#include "utl/put_back/volumes.h"

namespace etcd::utl {

struct Past {
  const PastKeys& keys;
  const KeySelection& selection;  // It has chosen the keys.
  // Reads other keys of the same moment.
  std::function<Result<PastKeys>(const KeySelection&)> search;
};

struct PutBackOptions {
  bool writes = false;      // the missing keys; false: only compares
  bool overwrites = false;  // the changed ones, too
  bool allows_unreadable = false;
  kube::Target::Options target = {};
};

struct PutBackCounts {
  std::size_t keys = 0;        // These are compared.
  std::size_t with_lease = 0;  // These are left out.
  std::size_t missing = 0;
  std::size_t changed = 0;
  std::size_t added = 0;  // The selection has these keys now, but did not have them then.
  std::size_t written = 0;
  std::size_t overtaken = 0;  // left alone, since somebody else wrote them in between
  std::size_t skipped = 0;    // These keys also count as missing or changed.
  bool needs_stopped_controllers = false;
};

enum class KeyState : std::uint8_t { kMissing, kChanged };

struct Difference {
  std::string_view key;
  KeyState state;
  std::optional<std::string> skipped = {};  // The reason, for the operator.
  bool is_unchecked = false;                // It is an unreadable object that is not skipped.
};

struct PutBackEvents {
  std::function<void(const Difference&)> on_difference;
  std::function<void(const VolumeAdvice&)> on_volume = [](const VolumeAdvice&) {};
};

// Compares the past with the cluster's present keys, reports each that is missing or has another
// value, and then writes what `options` say. Each key gets a revision of its own: Kubernetes
// resumes a watch after the last revision that it has seen, and would miss other keys of that
// revision. After an error it can be retried: only the remainder is written then. Errors: those of
// kube::Target and of `past`.
Result<PutBackCounts> put_back(client::Client& client, const Past& past,
                               const PutBackOptions& options, const PutBackEvents& events);

}  // namespace etcd::utl
