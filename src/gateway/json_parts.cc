#include "gateway/json_parts.h"

#include <algorithm>
#include <cstdint>
#include <optional>
#include <string_view>
#include <utility>

#include "base/wire.h"

namespace etcd::gateway {

namespace {

struct FieldExtent {
  std::uint64_t tag;
  std::uint64_t bytes;  // With its tag and length.
  bool has_length;
};

// etcd's responses have only varints and fields with a length.
std::optional<FieldExtent> extent_of_field(std::string_view front) {
  constexpr std::uint64_t kTypeMask = 7;
  constexpr std::uint64_t kWithLength = 2;
  std::string_view rest = front;
  const auto tag = base::take_varint(rest);
  const auto number = base::take_varint(rest);
  if (!tag || !number) return std::nullopt;
  const bool has_length = (*tag & kTypeMask) == kWithLength;
  if (has_length ? *number > UINT32_MAX : (*tag & kTypeMask) != 0) return std::nullopt;
  return FieldExtent{*tag, front.size() - rest.size() + (has_length ? *number : 0), has_length};
}

}  // namespace

JsonParts::JsonParts(base::Rope message, std::size_t part_bytes)
    : message_(std::move(message)), part_bytes_(part_bytes), unread_(message_.size()) {}

// Returns false if the message ends before the buffer has so many bytes.
bool JsonParts::fill(std::size_t bytes) {
  while (buffer_.size() < bytes && unread_ > 0) {
    const std::size_t before = buffer_.size();
    if (base::RopeSource* const source = message_.source()) {
      source->append_next(std::min(unread_, std::max(bytes - before, part_bytes_)), buffer_);
    } else {
      buffer_.append(message_.pieces()[piece_++].view());
    }
    unread_ -= buffer_.size() - before;
  }
  return buffer_.size() >= bytes;
}

JsonParts::Part JsonParts::take() {
  const bool is_first = std::exchange(is_first_, false);
  std::uint64_t last_tag = 0;
  for (std::size_t end = 0;;) {
    fill(end + 2 * base::kMaxVarintBytes);
    const auto field = extent_of_field(std::string_view(buffer_).substr(end));
    if (!field) break;
    if (end >= part_bytes_ && field->has_length && field->tag == last_tag) {
      Part part{buffer_.substr(0, end), is_first, false};
      buffer_.erase(0, end);
      return part;
    }
    last_tag = field->tag;
    end += field->bytes;
    if (!fill(end)) break;
  }
  fill(buffer_.size() + unread_);
  return {std::exchange(buffer_, {}), is_first, true};
}

// Two parts meet as `{..."kvs":[a,b]}` and `{"kvs":[c,d]...}`.
Result<std::string> JsonParts::Part::to_json(const MessageType& type) const {
  constexpr std::string_view kListEnd = "]}";
  TRY_ASSIGN(std::string json, type.to_json(encoded));
  const std::size_t list = is_first ? 0 : json.find("\":[");
  if (list == std::string::npos || (!is_first && list != json.find("\":")) ||
      (!is_last && !json.ends_with(kListEnd))) {
    return fail(Errc::kInvalid, "the fields of the response are not in order");
  }
  if (!is_last) json.resize(json.size() - kListEnd.size());
  if (!is_first) json.replace(0, json.find('[') + 1, ",");
  return json;
}

}  // namespace etcd::gateway
