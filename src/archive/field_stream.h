// FieldStream: finds the protobuf fields in a log that arrives in pieces.
//
// Owner: one thread. Errors: kCorrupt for a malformed or truncated field; those of the source.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "archive/log_format.h"
#include "base/result.h"
#include "base/wire.h"

namespace etcd::archive {

class FieldStream {
 public:
  struct Field {
    std::uint32_t number = 0;
    base::WireType type = base::WireType::kVarint;
    std::size_t header_bytes = 0;  // The tag, and the length or the varint.
    std::size_t content_bytes = 0;

    std::size_t size() const { return header_bytes + content_bytes; }
  };

  // `source` must outlive the stream.
  explicit FieldStream(const LogSource& source) : source_(source) {}

  // Describes the field that begins with the next byte. Returns nothing at the end of the log.
  Result<std::optional<Field>> peek();
  // Returns the next `size` bytes, which are valid until the next call.
  Result<std::string_view> take(std::size_t size);

 private:
  Result<std::string_view> load(std::size_t size);

  const LogSource& source_;
  std::string buffer_;
  std::size_t taken_ = 0;  // The offset in `buffer_` of the next byte.
};

}  // namespace etcd::archive
