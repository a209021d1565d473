#include "archive/time_stamp.h"

#include "base/time_text.h"
#include "text/typed_time.h"

namespace etcd::archive {

namespace {

constexpr std::int64_t kNsPerMs = 1'000'000;

}  // namespace

std::string time_text(std::int64_t time_ms) {
  std::string text = base::utc_time(time_ms * kNsPerMs);  // with microseconds
  return text.erase(text.size() - 4, 3);
}

std::string time_stamp(std::int64_t time_ms) {
  std::string text = time_text(time_ms);
  std::erase_if(text, [](char c) { return c == '-' || c == ':'; });
  return text;
}

std::optional<std::int64_t> parse_time(std::string_view text) {
  return text::parse_time_ms(text);
}

}  // namespace etcd::archive
