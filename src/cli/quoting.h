// Makes text of servers and their clients harmless for a terminal, a URL and a shell.
#pragma once

#include <string>
#include <string_view>
#include <vector>

namespace etcd::cli {

// Returns a name or key as one word of a message. If it is empty, or has a space, a quote or an
// invisible character, it gets Go's quotes and escapes.
std::string quoted_if_odd(std::string_view name);

// Escapes the control characters of a sentence, including line breaks and tabs.
std::string on_one_line(std::string_view text);

// Escapes each byte, for the query of a URL.
std::string query_escaped(std::string_view text);

// Returns one line of printable ASCII that a shell splits into exactly these words.
std::string shell_line(const std::vector<std::string>& words);

}  // namespace etcd::cli
