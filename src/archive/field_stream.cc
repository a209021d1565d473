#include "archive/field_stream.h"

#include <utility>

namespace etcd::archive {

namespace {

tl::unexpected<Error> malformed_field() {
  return fail(Errc::kCorrupt, "damaged log: malformed protobuf");
}

}  // namespace

Result<std::optional<FieldStream::Field>> FieldStream::peek() {
  using enum base::WireType;
  TRY_ASSIGN(const std::string_view front, load(2 * base::kMaxVarintBytes));
  if (front.empty()) return std::nullopt;
  std::string_view unread = front;
  std::uint64_t tag = 0;
  if (!base::read_varint(unread, tag) || tag < 8 || tag > UINT32_MAX) return malformed_field();
  Field field{.number = static_cast<std::uint32_t>(tag >> 3),
              .type = static_cast<base::WireType>(tag & 7)};
  std::uint64_t value = 0;
  if (field.type == kFixed32 || field.type == kFixed64) {
    field.content_bytes = field.type == kFixed32 ? 4 : 8;
  } else if ((field.type != kVarint && field.type != kBytes) || !base::read_varint(unread, value)) {
    return malformed_field();
  } else if (field.type == kBytes) {
    if (value > INT32_MAX) return malformed_field();
    field.content_bytes = value;
  }
  field.header_bytes = front.size() - unread.size();
  return field;
}

Result<std::string_view> FieldStream::take(std::size_t size) {
  TRY_ASSIGN(const std::string_view bytes, load(size));
  if (bytes.size() < size) return malformed_field();
  taken_ += size;
  return bytes;
}

// Returns fewer bytes only at the end of the log.
Result<std::string_view> FieldStream::load(std::size_t size) {
  while (buffer_.size() - taken_ < size) {
    TRY_ASSIGN(const std::string_view piece, source_());
    if (piece.empty()) break;
    buffer_.erase(0, std::exchange(taken_, 0));
    buffer_ += piece;
  }
  return std::string_view(buffer_).substr(taken_, size);
}

}  // namespace etcd::archive
