// KeyPrefix: the part of the key space that a proxy's clients see (--namespace). The prefix is put
// before the keys of requests and cut off in answers; a range to the end of all keys ends with
// those that have the prefix. Of the keys of a lease, only those with the prefix are listed.
//
// Pure. Messages stay encoded: what holds no key is copied as it is.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "base/result.h"

namespace etcd::proxy {

// Where a message has keys. Null: nowhere.
struct MessageShape;

// Of a method's requests and answers; null for a method whose messages have no keys.
struct MethodShape {
  const MessageShape* request = nullptr;
  const MessageShape* response = nullptr;
};
MethodShape shape_of(std::string_view path);  // "/etcdserverpb.KV/Range"

class KeyPrefix {
 public:
  explicit KeyPrefix(std::string prefix);

  bool is_empty() const { return prefix_.empty(); }
  const std::string& text() const { return prefix_; }
  // kEmptyKey for a request that needs a key and has none: it must not get the prefix itself.
  // kInvalid for malformed bytes, and for transactions nested more than 100 deep.
  Result<std::string> add_to(std::string_view request, const MessageShape* shape) const;
  Result<std::string> cut_from(std::string_view response, const MessageShape* shape) const;
  // The same for a key alone.
  void cut_from(std::string& key) const {
    if (key.starts_with(prefix_)) key.erase(0, prefix_.size());
  }

 private:
  const std::string prefix_;
  const std::string end_;  // the first key behind those with the prefix; a zero byte: none
};

}  // namespace etcd::proxy
