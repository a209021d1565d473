// Bytes as lower-case hexadecimal digits, two for each. Ids are cluster/member.h's.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace etcd::base {

// What a digit of either case stands for; -1: it is none.
int hex_value(char digit);
std::string to_hex(std::string_view bytes);
// A number without leading zeros: "8e9e05c52164694d".
std::string hex_number(std::uint64_t number);
// Nothing for an odd number of digits, or for what is none; upper case is read, too.
std::optional<std::string> from_hex(std::string_view digits);

}  // namespace etcd::base
