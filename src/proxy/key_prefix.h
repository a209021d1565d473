// KeyPrefix: the part of the key space that the proxy's clients see (--namespace).
//
// The prefix is added to the keys of requests and stripped from responses. A range to the end of
// the key space stops after the last key with the prefix. The keys of a lease are listed only if
// they have the prefix.
//
// Pure. Messages stay encoded, and fields without keys are copied unchanged.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>

#include "base/result.h"

namespace etcd::proxy {

// A MessageShape says which fields of a message hold keys.
struct MessageShape;

// A pointer is null if that message has no keys.
struct MethodShape {
  const MessageShape* request = nullptr;
  const MessageShape* response = nullptr;
};
// `path` is the method's gRPC path, such as "/etcdserverpb.KV/Range".
MethodShape shape_of(std::string_view path);

class KeyPrefix {
 public:
  explicit KeyPrefix(std::string prefix);

  bool is_empty() const { return prefix_.empty(); }
  // Errors: kEmptyKey if a required key is missing, since the request must not reach the key that
  // equals the prefix. kInvalid for malformed bytes and for transactions nested more than 100 deep.
  // kRequestTooLarge, with gRPC's text, if all keys with their prefixes exceed `max_key_bytes`.
  Result<std::string> add_to(std::string_view request, const MessageShape* shape,
                             std::size_t max_key_bytes = std::string::npos) const;
  Result<std::string> strip_from(std::string_view response, const MessageShape* shape) const;

 private:
  const std::string prefix_;
  const std::string end_;  // This is the range end that covers all keys with the prefix.
};

}  // namespace etcd::proxy
