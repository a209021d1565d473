#include "utl/service/flags_file.h"

#include <algorithm>
#include <cctype>
#include <utility>

#include "base/go_text.h"
#include "base/url.h"
#include "text/format.h"
#include "utl/service/service_unit.h"

namespace etcd::utl {

namespace {

// Removes a comment, white space, and the backslash that continues a line.
std::string_view flags_of_line(std::string_view line) {
  line = base::trimmed(line);
  if (line.starts_with('#')) return {};
  if (!line.contains('"') && !line.contains('\''))
    line = base::trimmed(line.substr(0, std::min(line.find(" #"), line.find("\t#"))));
  if (line.ends_with('\\')) line.remove_suffix(1);
  return line;
}

}  // namespace

bool begins_with_flag(std::string_view content) {
  for (const std::string_view line : base::split(content, '\n')) {
    const std::string_view flags = flags_of_line(line);
    if (flags.empty()) continue;
    // YAML may begin with "---" or "- ".
    const std::size_t name = flags.find_first_not_of('-');
    return (name == 1 || name == 2) && std::isalpha(flags[name] & 0xff) != 0;
  }
  return false;
}

Result<std::vector<std::string>> read_flags_file(std::string_view content) {
  std::vector<std::string> words;
  int number = 0;
  for (const std::string_view line : base::split(content, '\n')) {
    ++number;
    const std::string_view flags = flags_of_line(line);
    if (flags.find_first_of("$`") != std::string_view::npos) {
      return fail(
          Errc::kInvalid,
          text::format("line {} of the flags has a variable that only a shell can resolve; "
                       "name a copy with its value, or the word process while the server runs",
                       number));
    }
    auto more = unit_words(flags);
    if (!more)
      return fail(Errc::kInvalid, text::format("line {}: {}", number, more.error().detail));
    for (std::string& word : *more) words.push_back(std::move(word));
  }
  return words;
}

}  // namespace etcd::utl
