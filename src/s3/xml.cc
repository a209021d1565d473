#include "s3/xml.h"

#include <algorithm>
#include <charconv>
#include <cstdint>
#include <optional>
#include <utility>
#include <vector>

#include "base/wire.h"

namespace etcd::s3 {

namespace {

constexpr std::size_t kMaxDepth = 16;
constexpr std::string_view kSpaces = " \t\r\n";

tl::unexpected<Error> malformed() {
  return fail(Errc::kCorrupt, "malformed XML");
}

std::string utf8_of(std::uint32_t code) {
  if (code < 0x80) return {static_cast<char>(code)};
  std::string bytes;
  for (; code >= (std::uint32_t{0x40} >> bytes.size()); code >>= 6)
    bytes.insert(bytes.begin(), static_cast<char>(0x80 | (code & 0x3f)));
  const auto lead = (std::uint32_t{0xf80} >> bytes.size()) & 0xff;
  return static_cast<char>(lead | code) + bytes;
}

// `name` is the text between '&' and ';'.
std::optional<std::string> decode_entity(std::string_view name) {
  for (const auto& [known, text] :
       {std::pair("amp", "&"), std::pair("lt", "<"), std::pair("gt", ">"), std::pair("quot", "\""),
        std::pair("apos", "'")}) {
    if (name == known) return text;
  }
  if (!name.starts_with('#')) return std::nullopt;
  const bool is_hex = name.starts_with("#x");
  name.remove_prefix(is_hex ? 2 : 1);
  std::uint32_t code = 0;
  const auto read = std::from_chars(name.data(), name.data() + name.size(), code, is_hex ? 16 : 10);
  const bool is_character = code != 0 && code <= 0x10ffff && (code < 0xd800 || code > 0xdfff);
  if (read.ec != std::errc() || read.ptr != name.data() + name.size() || !is_character)
    return std::nullopt;
  return utf8_of(code);
}

std::optional<std::string> decode_text(std::string_view text) {
  if (!base::is_utf8(text)) return std::nullopt;
  std::string decoded;
  while (true) {
    const std::size_t entity = std::min(text.find('&'), text.size());
    decoded.append(text.substr(0, entity));
    text.remove_prefix(entity);
    if (text.empty()) return decoded;
    const std::size_t end = text.substr(0, 12).find(';');
    if (end == std::string_view::npos) return std::nullopt;
    const auto character = decode_entity(text.substr(1, end - 1));
    if (!character) return std::nullopt;
    decoded.append(*character);
    text.remove_prefix(end + 1);
  }
}

class Reader {
 public:
  Reader(std::string_view document, const std::function<Status(XmlElement&)>& visit)
      : unread_(document), visit_(visit) {}

  Status read() {
    skip_declaration();
    do {
      const std::size_t text = std::min(unread_.find('<'), unread_.size());
      text_ = unread_.substr(0, text);
      unread_.remove_prefix(text);
      if (open_.empty() && text_.find_first_not_of(kSpaces) != std::string_view::npos)
        return malformed();
      TRY(read_tag());
    } while (!open_.empty());
    return unread_.find_first_not_of(kSpaces) == std::string_view::npos ? Status() : malformed();
  }

 private:
  void skip_declaration() {
    if (unread_.starts_with("\xef\xbb\xbf")) unread_.remove_prefix(3);
    if (!unread_.starts_with("<?xml ")) return;
    unread_.remove_prefix(std::min(unread_.find("?>"), unread_.size() - 2) + 2);
  }

  Status read_tag() {
    const std::size_t end = end_of_tag();
    if (end == std::string_view::npos) return malformed();
    std::string_view tag = unread_.substr(1, end - 1);
    unread_.remove_prefix(end + 1);
    if (tag.starts_with('/')) return close(tag.substr(1));
    const bool is_closed = tag.ends_with('/');
    if (is_closed) tag.remove_suffix(1);
    const std::string_view name = tag.substr(0, tag.find_first_of(kSpaces));
    if (name.empty() || name.find_first_of("!?\"'=&/") != std::string_view::npos)
      return malformed();
    if (open_.size() == kMaxDepth) return malformed();
    open_.push_back(name);
    text_ = {};
    return is_closed ? close(name) : Status();
  }

  // Attributes are skipped; their values may have a '>'.
  std::size_t end_of_tag() const {
    char quote = 0;
    for (std::size_t i = 1; i < unread_.size(); ++i) {
      if (quote != 0) {
        if (unread_[i] == quote) quote = 0;
      } else if (unread_[i] == '"' || unread_[i] == '\'') {
        quote = unread_[i];
      } else if (unread_[i] == '<') {
        return std::string_view::npos;
      } else if (unread_[i] == '>') {
        return i;
      }
    }
    return std::string_view::npos;
  }

  Status close(std::string_view name) {
    name = name.substr(0, name.find_last_not_of(kSpaces) + 1);
    auto text = decode_text(text_);
    if (open_.empty() || open_.back() != name || !text) return malformed();
    open_.pop_back();
    XmlElement element{.parent = open_.empty() ? std::string_view() : open_.back(),
                       .name = name,
                       .text = std::move(*text)};
    text_ = {};
    return visit_(element);
  }

  std::string_view unread_;
  const std::function<Status(XmlElement&)>& visit_;
  std::vector<std::string_view> open_;  // the outermost first
  std::string_view text_;               // after the last tag
};

}  // namespace

Status read_xml(std::string_view document, const std::function<Status(XmlElement&)>& visit) {
  return Reader(document, visit).read();
}

}  // namespace etcd::s3
