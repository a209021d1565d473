#include "rpc/grpc_text.h"

#include <algorithm>
#include <limits>

#include "base/base64.h"
#include "base/go_text.h"
#include "base/percent.h"
#include "base/wire.h"

namespace etcd::rpc {

namespace {

constexpr std::string_view kGrpcContentType = "application/grpc";
constexpr std::size_t kMaxTimeoutText = 9;  // eight digits and the unit

// All printable ASCII characters but '%'.
constexpr std::string_view kPlainInMessage = R"( !"#$&'()*+,/:;<=>?@[\]^`{|})";

}  // namespace

std::optional<std::int64_t> timeout_unit_ns(char unit) {
  switch (unit) {
    case 'H':
      return 3'600'000'000'000;
    case 'M':
      return 60'000'000'000;
    case 'S':
      return 1'000'000'000;
    case 'm':
      return 1'000'000;
    case 'u':
      return 1'000;
    case 'n':
      return 1;
    default:
      return std::nullopt;
  }
}

Result<std::int64_t> parse_timeout(std::string_view text) {
  if (text.size() < 2) return fail(Errc::kInvalid, "transport: timeout string is too short: " + base::go_quote(text));
  if (text.size() > kMaxTimeoutText)
    return fail(Errc::kInvalid, "transport: timeout string is too long: " + base::go_quote(text));
  const auto unit = timeout_unit_ns(text.back());
  if (!unit) return fail(Errc::kInvalid, "transport: timeout unit is not recognized: " + base::go_quote(text));
  const std::string_view digits = text.substr(0, text.size() - 1);
  std::int64_t count = 0;
  for (const char c : digits) {
    if (c < '0' || c > '9') {
      return fail(Errc::kInvalid, "strconv.ParseUint: parsing " + base::go_quote(digits) + ": invalid syntax");
    }
    count = count * 10 + (c - '0');
  }
  constexpr std::int64_t kMax = std::numeric_limits<std::int64_t>::max();
  return count > kMax / *unit ? kMax : count * *unit;
}

std::string encode_timeout(std::int64_t ns) {
  constexpr std::int64_t kMost = 99'999'999;
  for (const char unit : {'m', 'S', 'M'}) {
    const std::int64_t count = std::max<std::int64_t>(ns / *timeout_unit_ns(unit), 1);
    if (count <= kMost) return std::to_string(count) + unit;
  }
  return std::to_string(ns / *timeout_unit_ns('H')) + 'H';
}

std::string encode_message(std::string_view message) {
  std::string valid;
  for (std::size_t length = 0; !message.empty(); message.remove_prefix(std::max(length, 1UZ))) {
    length = base::character_length(message);
    valid += length == 0 ? "\ufffd" : message.substr(0, length);
  }
  return base::percent_encode(valid, kPlainInMessage);
}

std::string decode_message(std::string_view encoded) {
  return base::percent_decode(encoded).value_or(std::string(encoded));
}

std::optional<std::string_view> content_subtype(std::string_view content_type) {
  if (!content_type.starts_with(kGrpcContentType)) return std::nullopt;
  content_type.remove_prefix(kGrpcContentType.size());
  if (content_type.empty()) return content_type;
  if (content_type.front() != '+' && content_type.front() != ';') return std::nullopt;
  return content_type.substr(1);
}

// What may be padded is taken for it, as grpc-go does.
Result<std::string> decode_binary(std::string_view value) {
  return base::base64_decode(value, value.size() % 4 == 0 ? base::Base64Form() : base::kBareBase64);
}

std::string encode_binary(std::string_view bytes) { return base::base64_encode(bytes, base::kBareBase64); }

}  // namespace etcd::rpc
