#include "base/time_text.h"

#include <chrono>
#include <cstdio>
#include <cstdlib>
#include <ctime>

namespace etcd::base {

namespace {

std::string text_of(const std::tm& date, std::int64_t microseconds, const char* zone) {
  char text[96];
  std::snprintf(text, sizeof text, "%04d-%02d-%02dT%02d:%02d:%02d.%06d%s", date.tm_year + 1900,
                date.tm_mon + 1, date.tm_mday, date.tm_hour, date.tm_min, date.tm_sec,
                static_cast<int>(microseconds), zone);
  return text;
}

struct Split {
  std::time_t seconds;
  std::int64_t microseconds;
};

Split split(std::int64_t wall_ns) {
  const auto microseconds =
      std::chrono::floor<std::chrono::microseconds>(std::chrono::nanoseconds(wall_ns));
  const auto seconds = std::chrono::floor<std::chrono::seconds>(microseconds);
  return {seconds.count(), (microseconds - seconds).count()};
}

}  // namespace

std::string utc_time(std::int64_t wall_ns) {
  const auto [seconds, microseconds] = split(wall_ns);
  std::tm date{};
  ::gmtime_r(&seconds, &date);
  return text_of(date, microseconds, "Z");
}

std::string host_time(std::int64_t wall_ns) {
  const auto [seconds, microseconds] = split(wall_ns);
  std::tm date{};
  ::localtime_r(&seconds, &date);
  const long minutes = std::labs(date.tm_gmtoff) / 60;
  char zone[32] = "Z";
  const char sign = date.tm_gmtoff < 0 ? '-' : '+';
  if (minutes != 0) {
    std::snprintf(zone, sizeof zone, "%c%02ld%02ld", sign, minutes / 60, minutes % 60);
  }
  return text_of(date, microseconds, zone);
}

}  // namespace etcd::base
