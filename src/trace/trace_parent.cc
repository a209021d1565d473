#include "trace/trace_parent.h"

#include "base/whole_number.h"

namespace etcd::trace {

std::optional<TraceParent> parse_trace_parent(std::string_view text) {
  constexpr std::string_view kShape = "xx-xxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxx-xxxxxxxxxxxxxxxx-xx";
  if (text.size() < kShape.size() || text.starts_with("ff")) return std::nullopt;
  for (std::size_t i = 0; i < kShape.size(); ++i) {
    const bool is_digit = (text[i] >= '0' && text[i] <= '9') || (text[i] >= 'a' && text[i] <= 'f');
    if (kShape[i] == '-' ? text[i] != '-' : !is_digit) return std::nullopt;
  }
  // Only a later version may have further fields.
  if (text.size() > kShape.size() && (text.starts_with("00") || text[kShape.size()] != '-'))
    return std::nullopt;
  const auto number = [&](std::size_t begin, std::size_t digits) {
    return *base::whole_number<std::uint64_t>(text.substr(begin, digits), 16);
  };
  const TraceParent parent{
      {number(3, 16), number(19, 16)}, number(36, 16), (number(53, 2) & 1) != 0};
  if (parent.trace == TraceId{} || parent.span == 0) return std::nullopt;
  return parent;
}

}  // namespace etcd::trace
