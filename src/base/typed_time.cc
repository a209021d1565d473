#include "base/typed_time.h"

#include <algorithm>
#include <array>
#include <cstdint>
#include <ctime>
#include <set>
#include <span>
#include <string>
#include <utility>

#include "base/go_text.h"
#include "base/time_text.h"
#include "base/url.h"
#include "base/whole_number.h"

namespace etcd::base {

namespace {

namespace chrono = std::chrono;

constexpr std::string_view kDecimalDigits = "0123456789";
constexpr std::array<std::string_view, 12> kMonthNames = {"jan", "feb", "mar", "apr", "may", "jun",
                                                          "jul", "aug", "sep", "oct", "nov", "dec"};
constexpr std::array<std::string_view, 7> kWeekdayNames = {"sun", "mon", "tue", "wed",
                                                           "thu", "fri", "sat"};

bool is_decimal(std::string_view text) {
  return !text.empty() && text.find_first_not_of(kDecimalDigits) == std::string_view::npos;
}

std::optional<unsigned> index_among(std::span<const std::string_view> names,
                                    std::string_view word) {
  const auto found = std::ranges::find(names, word);
  if (found == names.end()) return std::nullopt;
  return static_cast<unsigned>(found - names.begin());
}

// Removes the beginning of `text` up to `end`, and returns it.
std::string_view take_up_to(std::string_view& text, std::size_t end) {
  const std::string_view taken = text.substr(0, end);
  text.remove_prefix(taken.size());
  return taken;
}

std::string two_digits(std::string_view number) {
  return (number.size() == 1 ? "0" : "") + std::string(number);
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
  const auto seconds = whole_number<std::uint32_t>(take_up_to(text, text.find('.')));
  if (!seconds || (!text.empty() && !is_decimal(text.substr(1)))) return std::nullopt;
  std::string fraction(text.empty() ? "" : text.substr(1));
  fraction.resize(3, '0');
  return WallTime(chrono::seconds(*seconds) +
                  chrono::milliseconds(whole_number<int>(fraction).value_or(0)));
}

// The parts of a time, in lower case. Locales print them in different orders.
struct TimeWords {
  std::string date, year, month, day, weekday, clock, half_day, offset, zone;

  // False if the word is not such a part, or the second of its kind.
  bool add(std::string_view word) {
    const auto set = [&](std::string& part) { return std::exchange(part, word).empty(); };
    if (word.front() == '+' || word.front() == '-') return set(offset);
    if (word.find(':') != std::string_view::npos) return set(clock);
    if (word.find('-') != std::string_view::npos) return set(date);
    if (is_decimal(word)) return set(word.size() == 4 ? year : day);
    if (index_among(kMonthNames, word)) return set(month);
    if (index_among(kWeekdayNames, word)) return set(weekday);
    if (word == "am" || word == "pm") return set(half_day);
    return word.find_first_not_of("abcdefghijklmnopqrstuvwxyz") == std::string_view::npos &&
           set(zone);
  }
};

// Puts blanks between the parts: "2027-01-31t10:14:59,5+01:00" has three.
std::string with_blanks(std::string_view text) {
  std::string spaced;
  bool is_in_clock = false;
  for (std::size_t i = 0; i < text.size(); ++i) {
    const char c = text[i];
    const bool is_between_digits = i > 0 && i + 1 < text.size() &&
                                   is_decimal(text.substr(i - 1, 1)) &&
                                   is_decimal(text.substr(i + 1, 1));
    if (c == ',' && is_between_digits) {
      spaced += '.';
    } else if (c == ',' || (c == 't' && is_between_digits)) {
      spaced += ' ';
    } else {
      if (is_in_clock && c != ':' && c != '.' && !is_decimal({&c, 1})) spaced += ' ';
      spaced += c;
    }
    is_in_clock = c == ':' || (is_in_clock && (is_decimal({&c, 1}) || spaced.back() == '.'));
  }
  return spaced;
}

std::optional<TimeWords> time_words(std::string_view text) {
  TimeWords words;
  const std::string spaced = with_blanks(lower_case(text));
  for (const std::string_view word : base::split(spaced, ' ')) {
    if (!word.empty() && !words.add(word)) return std::nullopt;
  }
  return words;
}

// Date and clock, as if the zone were UTC.
std::optional<WallTime> clock_reading(const TimeWords& words) {
  std::string date = words.date;
  if (const auto month = index_among(kMonthNames, words.month); month && date.empty()) {
    date = words.year + "-" + two_digits(std::to_string(*month + 1)) + "-" + two_digits(words.day);
  } else if (!(words.year + words.month + words.day).empty()) {
    return std::nullopt;
  }
  if (date.find('-') != 4) return std::nullopt;  // the year comes first
  std::string_view after_hour = words.clock;
  auto hour = whole_number<unsigned>(take_up_to(after_hour, after_hour.find(':')));
  if (!hour || (!words.half_day.empty() && (*hour < 1 || *hour > 12))) return std::nullopt;
  if (!words.half_day.empty()) hour = *hour % 12 + (words.half_day == "pm" ? 12 : 0);
  const auto time_ms =
      parse_time_ms(date + "T" + two_digits(std::to_string(*hour)) + std::string(after_hour) +
                    (after_hour.size() == 3 ? ":00Z" : "Z"));
  if (!time_ms) return std::nullopt;
  const WallTime reading{chrono::milliseconds(*time_ms)};
  const unsigned weekday = chrono::weekday(chrono::floor<chrono::days>(reading)).c_encoding();
  if (index_among(kWeekdayNames, words.weekday).value_or(weekday) != weekday) return std::nullopt;
  return reading;
}

// "+01", "+0100" or "+01:00".
std::optional<chrono::milliseconds> zone_offset(const std::string& text) {
  const auto epoch_ms =
      parse_time_ms("1970-01-01T00:00:00" + text + (text.size() == 3 ? "00" : ""));
  if (!epoch_ms) return std::nullopt;
  return chrono::milliseconds(-*epoch_ms);
}

// The name and the offset of this host's zone at `time`.
std::pair<std::string, chrono::seconds> host_zone(WallTime time) {
  const std::time_t seconds = chrono::floor<chrono::seconds>(time).time_since_epoch().count();
  std::tm local{};
  ::tzset();
  if (::localtime_r(&seconds, &local) == nullptr || local.tm_zone == nullptr) return {};
  return {lower_case(local.tm_zone), chrono::seconds(local.tm_gmtoff)};
}

// Names such as CST and IST have several meanings, so only the host's own is trusted.
std::optional<WallTime> in_host_zone(WallTime reading, const std::string& name) {
  std::set<WallTime> fitting;
  for (const int days : {-1, 0, 1}) {
    const chrono::seconds offset = host_zone(reading + chrono::days(days)).second;
    if (host_zone(reading - offset) == std::pair(name, offset)) fitting.insert(reading - offset);
  }
  if (fitting.size() != 1) return std::nullopt;
  return *fitting.begin();
}

Result<WallTime> in_its_zone(WallTime reading, const TimeWords& words) {
  const bool is_utc = words.zone == "utc" || words.zone == "gmt" || words.zone == "z";
  if (!words.offset.empty()) {
    const auto offset = zone_offset(words.offset);
    if (!offset || (is_utc && offset->count() != 0))
      return fail(Errc::kInvalid, "its offset is not valid");
    return reading - *offset;
  }
  if (is_utc) return reading;
  if (words.zone.empty())
    return fail(Errc::kInvalid, "it has no time zone; add UTC, or an offset like +01:00");
  if (const auto time = in_host_zone(reading, words.zone)) return *time;
  return fail(Errc::kInvalid,
              "its zone is ambiguous, or is not this host's at that time; write an offset like "
              "+01:00 instead");
}

}  // namespace

std::optional<chrono::milliseconds> parse_ago(std::string_view text) {
  const std::string lower = lower_case(trimmed(text));
  constexpr std::string_view kAgo = " ago";
  if (!lower.ends_with(kAgo)) return std::nullopt;
  std::string_view left = trimmed(std::string_view(lower).substr(0, lower.size() - kAgo.size()));
  constexpr chrono::years kMaxAgo(100);
  chrono::seconds sum{0};
  while (!left.empty()) {
    const auto count =
        whole_number<std::uint32_t>(take_up_to(left, left.find_first_not_of(kDecimalDigits)));
    const auto unit = time_unit(trimmed(take_up_to(left, left.find_first_of(kDecimalDigits))));
    if (!count || !unit) return std::nullopt;
    sum += *count * *unit;
    if (sum > kMaxAgo) return std::nullopt;
  }
  return sum;
}

Result<WallTime> parse_typed_time(std::string_view text, WallTime now) {
  text = trimmed(text);
  if (const auto time_ms = parse_time_ms(text); time_ms && std::ranges::count(text, ' ') < 2)
    return WallTime(chrono::milliseconds(*time_ms));
  if (const auto ago = parse_ago(text)) return now - *ago;
  if (text.starts_with('@')) {
    if (const auto time = unix_time(text.substr(1))) return *time;
  }
  if (const auto words = time_words(text)) {
    if (const auto reading = clock_reading(*words)) return in_its_zone(*reading, *words);
  }
  return fail(Errc::kInvalid, "its format is unknown, or there is no such date");
}

}  // namespace etcd::base
