// Percent-encoding, as in URLs (RFC 3986).
#pragma once

#include <optional>
#include <string>
#include <string_view>

namespace etcd::base {

// What Go's net/url leaves as it is in a path.
inline constexpr std::string_view kPlainInPath = "$&+,/:;=@";

// Encodes every byte but letters, digits, "-._~" and those of `also_plain`.
std::string percent_encode(std::string_view text, std::string_view also_plain = {});
// Returns nothing if a '%' is not followed by two hex digits.
std::optional<std::string> percent_decode(std::string_view text);

}  // namespace etcd::base
