#include "text/typed_time.h"

#include <gtest/gtest.h>

#include <cstdlib>
#include <ctime>
#include <string>

#include "base/rng.h"

namespace etcd::text {
namespace {

using namespace std::chrono_literals;

constexpr WallTime kTyped{1'801'390'499s};  // 2027-01-31T10:14:59Z, a Sunday
constexpr const char* kBerlin = "CET-1CEST,M3.5.0,M10.5.0/3";

class TypedTime : public testing::Test {
 protected:
  TypedTime() {
    if (const char* zone = std::getenv("TZ")) zone_before_ = zone;
    set_zone(kBerlin);
  }
  ~TypedTime() override { set_zone(zone_before_ ? zone_before_->c_str() : nullptr); }

  static void set_zone(const char* zone) {
    (void)(zone != nullptr ? ::setenv("TZ", zone, 1) : ::unsetenv("TZ"));
    ::tzset();
  }
  // In milliseconds after kTyped, or the error.
  static std::string read(std::string_view text) {
    const auto time = parse_typed_time(text, kTyped);
    return time ? std::to_string((*time - kTyped).count()) : time.error().detail;
  }

  std::optional<std::string> zone_before_;
};

TEST_F(TypedTime, ReadsWhatProgramsPrint) {
  for (const char* text :
       {"2027-01-31T10:14:59Z", "20270131T101459Z", "2027-01-31 11:14:59 +0100",
        "2027-01-31 10:14:59 UTC", "2027-01-31T10:14:59 UTC", "2027-01-31 13:14:59+03",
        "Sun Jan 31 10:14:59 UTC 2027", "Sun Jan 31 11:14:59 CET 2027",
        "Sun Jan 31 01:14:59 PM +03 2027", "Sun 31 Jan 2027 11:14:59 AM CET",
        "Sun, 31 Jan 2027 05:14:59 -0500", "Sun, 31 Jan 2027 10:14:59 GMT",
        "Sun 31 Jan 10:14:59 GMT 2027", "Sunday 31 January 2027 11:14:59 AM CET",
        "Sun 2027-01-31 11:14:59 CET", "2027-01-31 10:14:59 +0000 UTC", " @1801390499\n"})
    EXPECT_EQ(read(text), "0") << text;
  EXPECT_EQ(read("2027-01-31T11:14:59,250999999+01:00"), "250");
  EXPECT_EQ(read("@1801390499.25"), "250");
  EXPECT_EQ(read("2027-01-31T11:14+01:00"), "-59000");
}

TEST_F(TypedTime, ReadsOnlyIsoTimesFromPrograms) {
  const std::int64_t typed_ms = kTyped.time_since_epoch().count();
  EXPECT_EQ(parse_time_ms("2027-01-31T15:44:59.123456789+05:30"), typed_ms + 123);
  EXPECT_EQ(parse_time_ms("20270131T101459.007Z"), typed_ms + 7);
  for (const char* text : {"2027-01-31T10:14:59", "2027-01-31T11:14:59 CET", "15m ago"})
    EXPECT_FALSE(parse_time_ms(text)) << text;
}

TEST_F(TypedTime, CountsBackFromNow) {
  for (const char* text : {"90m ago", "1h30m ago", "1 hour 30 minutes ago", "5400 secs ago"})
    EXPECT_EQ(read(text), "-5400000") << text;
  EXPECT_EQ(read("2 days ago"), "-172800000");
  for (const char* text : {"15m", "ago", "15 ago", "-15m ago", "1.5h ago", "15ms ago",
                           "1 month ago", "4000000000d ago"})
    EXPECT_FALSE(parse_typed_time(text, kTyped)) << text;
}

TEST_F(TypedTime, RejectsTimesWithoutAClearZone) {
  for (const char* text : {"2027-01-31T10:14:59", "2027-01-31 10:14", "Sun Jan 31 10:14:59 2027"})
    EXPECT_TRUE(read(text).starts_with("it has no time zone")) << text;
  for (const char* text :
       {"Sun Jan 31 10:14:59 CST 2027", "2027-01-31 10:14:59 CEST", "2027-03-28 02:30:00 CET"})
    EXPECT_TRUE(read(text).starts_with("its zone is ambiguous")) << text;
  set_zone("MSK-3MSK,M3.5.0,M10.5.0/3");
  EXPECT_TRUE(read("2027-10-31 02:30:00 MSK").starts_with("its zone is ambiguous"));
}

TEST_F(TypedTime, RejectsContradictions) {
  for (const char* text :
       {"", "@", "@-1", "@1801390499000", "2027-01-31 UTC", "10:14:59 UTC",
        "Mon Jan 31 10:14:59 UTC 2027", "Feb 30 10:14:59 UTC 2027", "Jan 31 13:14:59 PM UTC 2027",
        "2027-01-31 10:14:59 UTC +0100", "2027-01-31 10:14:59 GMT+1", "01/02/2027 10:14:59 UTC",
        "27-01-31 10:14:59 UTC", "2027-01-31 24:14:59 UTC", "2027-01-31 10:14:59 +0160",
        "31-01-2027 10:14:59 UTC", "01-02-0304 10:14:59 UTC", "2027-01-31 10:14:59 UTC UTC"})
    EXPECT_FALSE(parse_typed_time(text, kTyped)) << text;
}

TEST_F(TypedTime, ReadsBackWhatStrftimePrints) {
  base::Rng random(1);
  for (const char* zone : {kBerlin, "UTC0", "EST5EDT,M3.2.0,M11.1.0", "IST-5:30", "<-03>3"}) {
    set_zone(zone);
    for (int round = 0; round < 500; ++round) {
      // Every other time is near the hour that comes twice in Berlin.
      const auto offset =
          static_cast<std::time_t>(random.next() % (round % 2 ? 40'000'000 : 7'200));
      const std::time_t seconds = 1'824'940'800 + offset;
      std::tm local{};
      ::localtime_r(&seconds, &local);
      char text[3][64];
      std::strftime(text[0], sizeof text[0], "%a %b %e %T %Z %Y", &local);
      std::strftime(text[1], sizeof text[1], "%a %d %b %Y %I:%M:%S %p %Z", &local);
      std::strftime(text[2], sizeof text[2], "%F %T %z", &local);
      for (const char* one : text) {
        ASSERT_EQ(parse_typed_time(one, kTyped).value_or(WallTime()).time_since_epoch().count(),
                  seconds * 1000)
            << one;
      }
    }
  }
}

}  // namespace
}  // namespace etcd::text
