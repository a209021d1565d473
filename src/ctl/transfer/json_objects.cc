#include "ctl/transfer/json_objects.h"

#include <algorithm>
#include <utility>

#include "base/go_text.h"
#include "base/packed_data.h"
#include "cli/exported_key.h"

namespace etcd::ctl {

namespace {

constexpr std::string_view kByteOrderMark = "\xef\xbb\xbf";
constexpr std::size_t kMaxFields = 32;

// Names the kind of data that begins with `input`.
std::string describe_data(std::string_view input) {
  if (input.starts_with("\xff\xfe") || input.starts_with("\xfe\xff"))
    return "text in UTF-16; convert it to UTF-8";
  if (const std::string_view packed = base::describe_packed_data(input); !packed.empty())
    return std::string(packed);
  constexpr std::size_t kMagicOffset = 16;
  if (input.size() > kMagicOffset && input.substr(kMagicOffset).starts_with("\xed\xda\x0c\xed"))
    return "a snapshot; use `etcdutl snapshot restore`";
  constexpr std::size_t kShownBytes = 20;
  return base::go_quote(input.substr(0, std::min(input.find_first_of("\r\n"), kShownBytes)));
}

}  // namespace

Result<std::optional<std::string>> JsonObjects::next(std::string_view& input) {
  while (!input.empty()) {
    if (is_in_string_ && !is_escaped_) take_plain_text(input);
    const char byte = input.front();
    is_after_object_ = false;
    TRY(is_in_object_ ? take_in_object(byte) : take_between_objects(input));
    if (byte == '\r' || (byte == '\n' && previous_ != '\r')) ++line_;
    previous_ = byte;
    ++offset_;
    input.remove_prefix(1);
    if (!is_after_object_) continue;
    gap_bytes_ = 0;
    return std::exchange(object_, {});
  }
  return std::nullopt;
}

Status JsonObjects::take_between_objects(std::string_view input) {
  const char byte = input.front();
  if (byte == '{') {
    object_line_ = line_;
    object_ = byte;
    fields_ = 0;
    is_in_object_ = true;
    return {};
  }
  if (++gap_bytes_ > limit_) return fail(Errc::kUnsupported);
  if (byte == (is_in_array_ ? ']' : '[')) {
    is_in_array_ = !is_in_array_;
    return {};
  }
  const bool is_space = byte == ' ' || byte == '\t' || byte == '\r' || byte == '\n';
  const bool is_mark = offset_ < kByteOrderMark.size() && byte == kByteOrderMark[offset_];
  if (is_space || is_mark || (is_in_array_ && byte == ',')) return {};
  return fail(Errc::kInvalid, "expected a JSON object, but found " + describe_data(input));
}

// Takes the bytes that cannot end the string, but leaves at least one byte of `input`.
void JsonObjects::take_plain_text(std::string_view& input) {
  const std::string_view fitting =
      input.substr(0, std::min(input.size() - 1, limit_ - object_.size()));
  const auto is_plain = [](char c) { return c != '"' && c != '\\' && c != '\n' && c != '\r'; };
  const std::string_view plain(fitting.begin(), std::ranges::find_if_not(fitting, is_plain));
  object_ += plain;
  offset_ += plain.size();
  input.remove_prefix(plain.size());
}

Status JsonObjects::take_in_object(char byte) {
  if (object_.size() >= limit_) return fail(Errc::kUnsupported);
  object_ += byte;
  if (is_in_string_) {
    if (byte == '\n' || byte == '\r') return fail(Errc::kInvalid, "the line ends within a string");
    is_in_string_ = is_escaped_ || byte != '"';
    is_escaped_ = !is_escaped_ && byte == '\\';
    return {};
  }
  is_in_string_ = byte == '"';
  if (byte == '{' || byte == '[') return fail(Errc::kInvalid, describe_nesting());
  if (byte == ':' && ++fields_ > kMaxFields)
    return fail(Errc::kInvalid, "the object has too many fields");
  is_after_object_ = byte == '}';
  is_in_object_ = !is_after_object_;
  return {};
}

// The last byte of the object so far is a bracket or brace.
std::string JsonObjects::describe_nesting() const {
  const std::size_t before = object_.find_last_not_of(" \t\r\n", object_.size() - 2);
  if (object_[before] != ':') return "the object has no closing brace";
  const std::string_view text(object_.data(), object_.rfind('"') + 1);
  if (text.ends_with("\"header\"") || text.ends_with("\"kvs\"")) return cli::kComesFromGet;
  return "the object contains an array or object; import reads what `etcdctl export` writes";
}

Status JsonObjects::finish() const {
  if (is_in_object_) return fail(Errc::kInvalid, "the object has no closing brace");
  if (is_in_array_) return fail(Errc::kInvalid, "the input ends within an array");
  return {};
}

}  // namespace etcd::ctl
