#include "apply/legacy_request.h"

#include "base/go_text.h"
#include "base/wire.h"
#include "cluster/member.h"

namespace etcd::apply {

namespace {

enum LegacyField : std::uint8_t {
  kId = 1,
  kMethod = 2,
  kPath = 3,
  kValue = 4,
  kDirectory = 5,
  kPreviousValue = 6,
  kPreviousIndex = 7,
  kRecursive = 12,
};

// Returns false if the field has the wrong type.
bool read_legacy_field(const base::WireField& field, LegacyRequest& request) {
  const bool is_text =
      (field.number >= kMethod && field.number <= kValue) || field.number == kPreviousValue;
  if (field.type != (is_text ? base::WireType::kBytes : base::WireType::kVarint)) return false;
  const bool is_set = is_text ? !field.bytes.empty() : field.varint != 0;
  if (field.number == kId) request.id = field.varint;
  if (field.number == kMethod) request.method = field.bytes;
  if (field.number == kPath) request.path = field.bytes;
  if (field.number == kValue) request.value = field.bytes;
  if (field.number == kDirectory) request.is_directory = is_set;
  if (field.number == kRecursive) request.is_recursive = is_set;
  if (field.number == kPreviousValue || field.number == kPreviousIndex)
    request.is_conditional = request.is_conditional || is_set;
  return true;
}

std::optional<std::uint64_t> member_of_attributes(std::string_view path) {
  constexpr std::string_view kBefore = "/0/members/", kAfter = "/attributes";
  if (!path.starts_with(kBefore)) return std::nullopt;
  path.remove_prefix(kBefore.size());
  if (!path.ends_with(kAfter)) return std::nullopt;
  path.remove_suffix(kAfter.size());
  return cluster::parse_hex_id(path);
}

}  // namespace

std::optional<LegacyRequest> decode_legacy_request(std::string_view entry) {
  LegacyRequest request;
  base::WireReader reader(entry);
  while (const auto field = reader.next()) {
    if (!read_legacy_field(*field, request)) return std::nullopt;
  }
  if (reader.failed()) return std::nullopt;
  if (request.method == "QGET" || request.method == "SYNC") {
    request.kind = LegacyRequest::Kind::kNoWrite;
  } else if (request.method != "PUT") {
    if (request.method != "POST" && request.method != "DELETE") return std::nullopt;
  } else if (request.path == "/0/version") {
    request.kind = LegacyRequest::Kind::kVersion;
  } else if (const auto member = member_of_attributes(request.path)) {
    request.kind = LegacyRequest::Kind::kAttributes;
    request.member = MemberId(*member);
  }
  return request;
}

std::string describe_legacy_request(const LegacyRequest& request) {
  return "RequestV2{ID:" + std::to_string(request.id) +
         " Method:" + base::go_quote(request.method) + " Path:" + base::go_quote(request.path) +
         "}";
}

}  // namespace etcd::apply
