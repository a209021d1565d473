#include "cli/surplus.h"

#include <algorithm>
#include <cstdint>
#include <utility>

#include "base/go_text.h"

namespace etcd::cli {

namespace {

// Removes a word, or a group in brackets, and the space after it.
std::string_view take_usage_item(std::string_view& rest) {
  const std::size_t bracket = std::string_view("<[(").find(rest.front());
  const std::size_t from = bracket == std::string_view::npos ? 0 : rest.find(">])"[bracket]);
  const std::string_view item = rest.substr(0, rest.find(' ', from));
  rest.remove_prefix(std::min(item.size() + 1, rest.size()));
  return item;
}

std::string probable_meaning(const CommandPath& path, const std::string& word) {
  if (word == "true" || word == "false") return "a switch takes its value as --flag=" + word;
  if (max_arguments(path.command().use) > 0) return "quote an argument that contains spaces";
  const std::string none = path.text() + " takes no arguments";
  if (path.find("data-dir") != nullptr) return none + "; to name a directory, use --data-dir";
  if (path.find("endpoints") != nullptr) return none + "; to name members, use --endpoints=A,B";
  return none;
}

}  // namespace

std::size_t max_arguments(std::string_view use) {
  if (use.contains("...")) return SIZE_MAX;
  std::size_t count = 0;
  bool is_skipped = true;  // The first item is the command's name.
  while (!use.empty()) {
    const std::string_view item = take_usage_item(use);
    if (std::exchange(is_skipped, item.starts_with('-') || item.starts_with("{-"))) continue;
    const bool is_remark = item == "|" || item.starts_with('(');
    if (!is_skipped && !is_remark && item != "[options]" && !item.starts_with("[-")) ++count;
  }
  return count;
}

Status refuse_surplus(const CommandPath& path, Arguments& arguments) {
  const std::size_t limit = max_arguments(path.command().use);
  if (path.command().counts_arguments || arguments.count() <= limit) return {};
  for (std::size_t at = limit; at < arguments.count(); ++at) {
    if (arguments[at].empty()) continue;
    return fail(Errc::kInvalid, "unexpected argument " + base::go_quote(arguments[at]) + ": " +
                                    probable_meaning(path, arguments[at]));
  }
  arguments.words.resize(limit);
  return {};
}

}  // namespace etcd::cli
