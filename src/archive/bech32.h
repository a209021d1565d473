// Bech32 (BIP 173): how age writes its keys. Pure.
#pragma once

#include <optional>
#include <string>
#include <string_view>

namespace etcd::archive {

// The bytes after `name` (in lower case) and a "1". Nothing if the checksum or the name differs,
// if the text mixes upper and lower case, or if bits are left over.
std::optional<std::string> bech32_decode(std::string_view name, std::string_view text);

// The result is in lower case.
std::string bech32_encode(std::string_view name, std::string_view bytes);

}  // namespace etcd::archive
