#include "base/wire.h"

#include <utf8.h>

#include <array>
#include <cstring>
#include <vector>

namespace etcd::base {

namespace {

constexpr std::uint64_t kMaxFieldNumber = (1u << 29) - 1;
// Go's limits. What its members have let into the log has to be read here, and the other way round.
constexpr std::uint64_t kMaxFieldNumberInGroups = (1u << 31) - 1;
constexpr std::size_t kMaxGroupDepth = 10'001;

// The helpers of the reader return a bool and fill a reference. GCC builds a returned std::optional
// in memory, byte by byte, and the load that follows stalls.

bool read_fixed(std::string_view& rest, std::size_t width, std::uint64_t& value) {
  if (rest.size() < width) return false;
  value = 0;
  std::memcpy(&value, rest.data(), width);
  rest.remove_prefix(width);
  return true;
}

inline bool read_bytes(std::string_view& rest, std::string_view& bytes) {
  std::uint64_t length = 0;
  if (!read_varint(rest, length) || length > rest.size()) return false;
  bytes = {rest.data(), length};
  rest.remove_prefix(length);
  return true;
}

inline bool read_tag(std::string_view& rest, std::uint64_t max_number, WireField& field) {
  std::uint64_t tag = 0;
  if (!read_varint(rest, tag)) return false;
  const std::uint64_t number = tag >> 3;
  if (number == 0 || number > max_number || (tag & 7) > 5) return false;
  field.number = static_cast<std::uint32_t>(number);
  field.type = static_cast<WireType>(tag & 7);
  return true;
}

// Reads the payload of a field that is not a group.
inline bool read_value(std::string_view& rest, WireField& field) {
  switch (field.type) {
    case WireType::kVarint: return read_varint(rest, field.varint);
    case WireType::kFixed64: return read_fixed(rest, 8, field.varint);
    case WireType::kFixed32: return read_fixed(rest, 4, field.varint);
    case WireType::kBytes: return read_bytes(rest, field.bytes);
    default: return false;
  }
}

// `number`: of the field whose start tag was read. Groups must end with the number they began with.
bool skip_group(std::string_view& rest, std::uint32_t number) {
  std::vector<std::uint32_t> open{number};
  while (!open.empty()) {
    WireField field;
    if (!read_tag(rest, kMaxFieldNumberInGroups, field)) return false;
    if (field.type == WireType::kStartGroup) {
      if (open.size() == kMaxGroupDepth) return false;
      open.push_back(field.number);
    } else if (field.type == WireType::kEndGroup) {
      if (open.back() != field.number) return false;
      open.pop_back();
    } else if (!read_value(rest, field)) {
      return false;
    }
  }
  return true;
}

// Returns the position after the varint.
inline char* write_varint(char* place, std::uint64_t value) {
  for (; value >= 0x80; value >>= 7) *place++ = static_cast<char>(value | 0x80);
  *place++ = static_cast<char>(value);
  return place;
}

// Appends a tag and a varint in one step.
void put_tagged(std::string& out, std::uint32_t field, WireType type, std::uint64_t value) {
  const std::uint64_t tag = std::uint64_t{field} << 3 | static_cast<std::uint64_t>(type);
  std::array<char, 2 * kMaxVarintBytes> bytes;
  const char* const end = write_varint(write_varint(bytes.data(), tag), value);
  out.append(bytes.data(), static_cast<std::size_t>(end - bytes.data()));
}

}  // namespace

std::optional<std::uint64_t> take_varint(std::string_view& rest) {
  std::uint64_t value = 0;
  if (!read_varint(rest, value)) return std::nullopt;
  return value;
}

std::optional<WireField> WireReader::next() {
  std::optional<WireField> field(std::in_place);  // filled where the caller reads it
  while (!rest_.empty() && !failed_) {
    if (!read_tag(rest_, kMaxFieldNumber, *field)) {
      failed_ = true;
    } else if (field->type == WireType::kStartGroup) {
      failed_ = !skip_group(rest_, field->number);
    } else if (read_value(rest_, *field)) {
      return field;
    } else {
      failed_ = true;
    }
  }
  field.reset();
  return field;
}

bool is_utf8(std::string_view text) {
  return utf8::is_valid(text.begin(), text.end());
}

std::size_t character_length(std::string_view text) {
  for (std::size_t length = 1; length <= 4 && length <= text.size(); ++length) {
    if (is_utf8(text.substr(0, length))) return length;
  }
  return 0;
}

std::size_t varint_size(std::uint64_t value) {
  std::size_t size = 1;
  for (; value >= 0x80; value >>= 7) ++size;
  return size;
}

void put_varint(std::string& out, std::uint64_t value) {
  for (; value >= 0x80; value >>= 7) out.push_back(static_cast<char>(value | 0x80));
  out.push_back(static_cast<char>(value));
}

void WireWriter::varint(std::uint32_t field, std::uint64_t value) {
  put_tagged(out_, field, WireType::kVarint, value);
}

void WireWriter::bytes(std::uint32_t field, std::string_view value) {
  bytes_header(field, value.size());
  out_.append(value);
}

void WireWriter::bytes_header(std::uint32_t field, std::size_t size) {
  put_tagged(out_, field, WireType::kBytes, size);
}

}  // namespace etcd::base
