// Numbers in command lines, with the error texts of Go's strconv package.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "base/go_text.h"
#include "base/result.h"

namespace etcd::cli {

// Errors: kInvalid, for example `strconv.ParseInt: parsing "x": invalid syntax`.
Result<std::int64_t> parse_decimal(std::string_view text);
Result<std::int64_t> parse_lease(std::string_view text);    // in hex
Result<std::uint64_t> parse_member(std::string_view text);  // in hex
std::string lease_text(std::int64_t id);                    // 16 digits

// The error of Go's strconv function `function`.
tl::unexpected<Error> number_error(std::string_view function, std::string_view text,
                                   base::NumberFault fault);

}  // namespace etcd::cli
