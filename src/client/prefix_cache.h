// PrefixCache: a local copy of the keys with one prefix, which a watch keeps up to date. After a
// lost connection or a compaction of changes that it needs, it reads the prefix again.
//
// Any thread may use it; reads involve no server. Copies refer to the same cache, and keep the
// client open.
//
// Invariant: the content is exactly that of the cluster at one revision. It lags behind the
// cluster, and during an outage it stays as it is.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "call.h"
#include "shared_client.h"
#include "stream.h"

namespace etcd::client {

namespace detail {
struct CacheHandle;
}

struct Changes {
  std::map<std::string, std::optional<KeyValue>> keys = {};  // A deleted key has no value.
  std::int64_t revision = 0;
};

// If the cache cannot follow the cluster for a lasting reason, such as kPermissionDenied or
// kClientClosed, its functions return that error from then on.
class PrefixCache {
 public:
  // Finishes when the cache has read the prefix.
  static Call<PrefixCache> open(const SharedClient& client, std::string prefix);

  // `key` includes the prefix. Errors: kInvalidArgument if it does not.
  Result<std::optional<KeyValue>> get(std::string_view key) const;
  // Copies the whole content, with its revision.
  Result<Page> list() const;

  // Finishes when the cache has reached `revision`, for example that of the program's own write.
  // If the client has reconnected to any member, the cache first reads the prefix again.
  // Errors: kTimeout after Options::request_timeout.
  Call<void> wait_for_revision(std::int64_t revision) const;

  // Delivers the whole content, even if that is empty, and then what has changed. For a slow
  // reader, changes are merged: it gets the latest state of each key, and nothing about a key that
  // has come and gone meanwhile. The stream keeps the cache running.
  Stream<Changes> changes() const;

  // This is internal to the library.
  explicit PrefixCache(std::shared_ptr<detail::CacheHandle> handle);

 private:
  std::shared_ptr<detail::CacheHandle> handle_;
};

}  // namespace etcd::client
