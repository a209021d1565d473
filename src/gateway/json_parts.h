// JsonParts: converts a large encoded message to JSON in parts, so that neither is in memory whole.
//
// A part ends between two items of a top-level repeated field, so each part is a valid message.
// The fields must be encoded in the order of their numbers.
// Invariant: the joined texts are the JSON of the whole message.
// Owner: a JsonCall, on its loop.
#pragma once

#include <cstddef>
#include <string>

#include "base/bytes.h"
#include "base/result.h"
#include "gateway/messages.h"

namespace etcd::gateway {

class JsonParts {
 public:
  struct Part {
    std::string encoded;
    bool is_first = false;
    bool is_last = false;

    // Returns the part's piece of the text. Any thread. Errors: kInvalid.
    Result<std::string> to_json(const MessageType& type) const;
  };

  // A part ends at the first place after `part_bytes` at which it can.
  JsonParts(base::Rope message, std::size_t part_bytes);

  // Do not call it after the last part.
  Part take();

 private:
  bool fill(std::size_t bytes);

  base::Rope message_;
  const std::size_t part_bytes_;
  std::size_t unread_;     // The bytes of message_ that are not in buffer_ yet.
  std::size_t piece_ = 0;  // The next piece of a message that has no source.
  std::string buffer_;     // It begins with a field.
  bool is_first_ = true;
};

}  // namespace etcd::gateway
