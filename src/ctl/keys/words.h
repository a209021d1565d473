// Splits the input lines of `txn` and `watch -i` into words.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"

namespace etcd::ctl {

// Splits a line at white space. Words in double quotes can have Go's escape sequences; words in
// single quotes are taken literally; quotes within an unquoted word belong to it. Errors: kInvalid
// for an invalid escape sequence, or far more words than a command can have.
Result<std::vector<std::string>> split_words(std::string_view line);

// Removes a Go string literal from the front of `rest`: "with \n escapes" or `without`. If there is
// none, returns nothing and leaves `rest` unchanged.
std::optional<std::string> take_quoted(std::string_view& rest);

}  // namespace etcd::ctl
