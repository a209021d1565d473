#include "text/typed_time.h"

#include <algorithm>
#include <array>
#include <ctime>
#include <set>
#include <span>
#include <spanstream>
#include <string>
#include <utility>

#include "base/go_text.h"
#include "base/whole_number.h"

namespace etcd::text {

namespace {

namespace chrono = std::chrono;

constexpr std::string_view kDigits = "0123456789";

// A format of std::chrono::parse, without its zone. Texts are read in lower case.
struct Layout {
  std::string_view before_zone;
  std::string_view after_zone = {};
};

// The first is that of the names in an archive, which are read in large numbers.
constexpr std::array<Layout, 3> kIsoLayouts{{{"%Y%m%dt%H%M%S"}, {"%Ft%T"}, {"%F %T"}}};
constexpr std::array<Layout, 9> kOtherLayouts{{{"%Ft%R"},
                                               {"%F %R"},
                                               {"%a %F %T"},
                                               {"%a, %d %b %Y %T"},
                                               {"%a %d %b %Y %T"},
                                               {"%a %d %b %Y %I:%M:%S %p"},
                                               {"%a %d %b %T", " %Y"},
                                               {"%a %b %d %T", " %Y"},
                                               {"%a %b %d %I:%M:%S %p", " %Y"}}};

struct Reading {
  WallTime clock;  // As if the zone were UTC.
  std::optional<chrono::minutes> offset;
  std::string zone;

  bool names_utc() const { return zone == "utc" || zone == "gmt" || zone == "z"; }
};

// Removes the beginning of `text` up to `end`, and returns it.
std::string_view take_up_to(std::string_view& text, std::size_t end) {
  const std::string_view taken = text.substr(0, end);
  text.remove_prefix(taken.size());
  return taken;
}

// In lower case, and with one to three digits after the decimal point or comma, or else empty.
std::string normalized(std::string_view typed) {
  std::string text = base::lower_case(typed);
  const std::size_t point = text.find_first_of(".,", text.find_first_of(kDigits));
  if (point == std::string::npos) return text;
  text[point] = '.';
  const std::size_t end = std::min(text.find_first_not_of(kDigits, point + 1), text.size());
  if (end == point + 1) return {};
  if (end > point + 4) text.erase(point + 4, end - point - 4);
  return text;
}

template <typename... Parts>
bool parses_whole(std::string_view text, const std::string& format, Parts&... parts) {
  std::ispanstream stream(text);
  return stream >> chrono::parse(format, parts...) && stream.rdbuf()->in_avail() <= 0;
}

// The library takes "+0160" for two hours.
bool has_valid_minutes(std::string_view offset) {
  const std::size_t tens = offset.substr(0, 4).ends_with(':') ? 4 : 3;
  return offset.size() <= tens || offset[tens] < '6' || offset[tens] > '9';
}

std::optional<Reading> read_as(std::string_view text, const std::string& format) {
  chrono::local_time<chrono::milliseconds> clock;
  chrono::minutes offset{0};
  std::string zone;
  // A year of two digits would be read as one of the first century.
  if (!parses_whole(text, format, clock, zone, offset) || clock.time_since_epoch().count() < 0)
    return std::nullopt;
  if (zone.find_first_of(kDigits) == 0) return std::nullopt;  // It is the end of another part.
  chrono::weekday weekday{};
  if (format.starts_with("%a") && parses_whole(text, format, weekday) &&
      weekday != chrono::weekday(chrono::floor<chrono::days>(clock)))
    return std::nullopt;
  const bool has_offset = format.contains('z');
  if (has_offset && !has_valid_minutes(text.substr(std::min(text.find_last_of("+-"), text.size()))))
    return std::nullopt;
  return Reading{WallTime(clock.time_since_epoch()),
                 has_offset ? std::optional(offset) : std::nullopt, std::move(zone)};
}

std::optional<Reading> read_time(std::string_view text, std::span<const Layout> layouts) {
  for (const auto& [before, after] : layouts) {
    for (const char* zone : {" %z", " %Ez", " %Z", " %z %Z", ""}) {
      if (auto reading = read_as(text, std::string(before).append(zone).append(after)))
        return reading;
    }
  }
  return std::nullopt;
}

std::optional<chrono::seconds> time_unit(std::string_view name) {
  if (name.size() > 3 && name.ends_with('s')) name.remove_suffix(1);
  if (name == "s" || name == "sec" || name == "second") return chrono::seconds(1);
  if (name == "m" || name == "min" || name == "minute") return chrono::minutes(1);
  if (name == "h" || name == "hour") return chrono::hours(1);
  if (name == "d" || name == "day") return chrono::days(1);
  return std::nullopt;
}

// "1801390499" or "1801390499.25".
std::optional<WallTime> unix_time(std::string_view text) {
  const auto seconds = base::whole_number<std::uint32_t>(take_up_to(text, text.find('.')));
  std::string fraction(text.empty() ? "" : text.substr(1));
  const bool is_decimal = fraction.find_first_not_of(kDigits) == std::string::npos;
  if (!seconds || !is_decimal) return std::nullopt;
  fraction.resize(3, '0');
  return WallTime(chrono::seconds(*seconds) + chrono::milliseconds(std::stoi(fraction)));
}

// The name and the offset of this host's zone at `time`.
std::pair<std::string, chrono::seconds> host_zone(WallTime time) {
  const std::time_t seconds = chrono::floor<chrono::seconds>(time).time_since_epoch().count();
  std::tm local{};
  ::tzset();
  if (::localtime_r(&seconds, &local) == nullptr || local.tm_zone == nullptr) return {};
  return {base::lower_case(local.tm_zone), chrono::seconds(local.tm_gmtoff)};
}

// Names such as CST and IST have several meanings, so only the host's own is trusted.
std::optional<WallTime> in_host_zone(WallTime clock, const std::string& name) {
  std::set<WallTime> fitting;
  for (const int days : {-1, 0, 1}) {
    const chrono::seconds offset = host_zone(clock + chrono::days(days)).second;
    if (host_zone(clock - offset) == std::pair(name, offset)) fitting.insert(clock - offset);
  }
  if (fitting.size() != 1) return std::nullopt;
  return *fitting.begin();
}

Result<WallTime> in_its_zone(const Reading& reading) {
  if (reading.offset) {
    if (reading.names_utc() && reading.offset->count() != 0)
      return fail(Errc::kInvalid, "its offset is not valid");
    return reading.clock - *reading.offset;
  }
  if (reading.names_utc()) return reading.clock;
  if (reading.zone.empty())
    return fail(Errc::kInvalid, "it has no time zone; add UTC, or an offset like +01:00");
  if (const auto time = in_host_zone(reading.clock, reading.zone)) return *time;
  return fail(Errc::kInvalid,
              "its zone is ambiguous, or is not this host's at that time; write an offset like "
              "+01:00 instead");
}

}  // namespace

std::optional<std::int64_t> parse_time_ms(std::string_view text) {
  const auto reading = read_time(normalized(text), kIsoLayouts);
  if (!reading || (!reading->offset && !reading->names_utc())) return std::nullopt;
  const auto time = in_its_zone(*reading);
  return time ? std::optional(time->time_since_epoch().count()) : std::nullopt;
}

std::optional<chrono::milliseconds> parse_ago(std::string_view text) {
  const std::string lower = base::lower_case(base::trimmed(text));
  constexpr std::string_view kAgo = " ago";
  if (!lower.ends_with(kAgo)) return std::nullopt;
  std::string_view left =
      base::trimmed(std::string_view(lower).substr(0, lower.size() - kAgo.size()));
  constexpr chrono::years kMaxAgo(100);
  chrono::seconds sum{0};
  while (!left.empty()) {
    const auto count =
        base::whole_number<std::uint32_t>(take_up_to(left, left.find_first_not_of(kDigits)));
    const auto unit = time_unit(base::trimmed(take_up_to(left, left.find_first_of(kDigits))));
    if (!count || !unit) return std::nullopt;
    sum += *count * *unit;
    if (sum > kMaxAgo) return std::nullopt;
  }
  return sum;
}

Result<WallTime> parse_typed_time(std::string_view typed, WallTime now) {
  if (const auto ago = parse_ago(typed)) return now - *ago;
  const std::string text = normalized(base::trimmed(typed));
  if (text.starts_with('@')) {
    if (const auto time = unix_time(std::string_view(text).substr(1))) return *time;
  }
  const auto reading =
      read_time(text, kIsoLayouts).or_else([&] { return read_time(text, kOtherLayouts); });
  if (!reading) return fail(Errc::kInvalid, "its format is unknown, or there is no such date");
  return in_its_zone(*reading);
}

}  // namespace etcd::text
