#include "base/percent.h"

#include "base/hex.h"

namespace etcd::base {

std::string percent_encode(std::string_view text, std::string_view also_plain) {
  constexpr std::string_view kDigits = "0123456789ABCDEF";
  std::string encoded;
  for (const char c : text) {
    const bool is_unreserved = (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') ||
                               (c >= '0' && c <= '9') || c == '-' || c == '.' || c == '_' ||
                               c == '~';
    const auto byte = static_cast<unsigned char>(c);
    if (is_unreserved || also_plain.contains(c)) {
      encoded += c;
    } else {
      encoded += {'%', kDigits[byte >> 4], kDigits[byte & 15]};
    }
  }
  return encoded;
}

std::optional<std::string> percent_decode(std::string_view text) {
  std::string decoded;
  for (std::size_t at = text.find('%'); at != text.npos; at = text.find('%')) {
    const auto byte = from_hex(text.substr(at + 1, 2));
    if (!byte || byte->empty()) return std::nullopt;
    decoded.append(text.substr(0, at)).append(*byte);
    text.remove_prefix(at + 3);
  }
  return decoded.append(text);
}

}  // namespace etcd::base
