// std::format, compiled once. A direct call adds seconds to the compilation of each file.
#pragma once

#include <format>
#include <string>
#include <string_view>

namespace etcd::text {

std::string vformat(std::string_view pattern, std::format_args arguments);

template <typename... Arguments>
std::string format(std::format_string<const Arguments&...> pattern, const Arguments&... arguments) {
  return text::vformat(pattern.get(), std::make_format_args(arguments...));
}

}  // namespace etcd::text
