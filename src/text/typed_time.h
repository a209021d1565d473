// Points in time as programs print them, and as people type or paste them.
#pragma once

#include <chrono>
#include <cstdint>
#include <optional>
#include <string_view>

#include "base/result.h"

namespace etcd::text {

using WallTime = std::chrono::sys_time<std::chrono::milliseconds>;

// Reads ISO 8601, with or without its signs, and returns milliseconds since 1970. The time zone is
// Z or an offset like +01:00. Returns nothing without a zone, or if there is no such date.
std::optional<std::int64_t> parse_time_ms(std::string_view text);

// Reads ISO 8601, what `date` prints in English (also with -R, -I and '+%F %T %z'), "@SECONDS", and
// "15m ago" before `now`. A time needs a zone: an offset, UTC, or a name that this host's zone has
// at that time. Errors: kInvalid, with the reason.
Result<WallTime> parse_typed_time(std::string_view text, WallTime now);

// The duration in "15m ago", "1h30m ago" or "2 days ago"; nothing for any other text.
std::optional<std::chrono::milliseconds> parse_ago(std::string_view text);

}  // namespace etcd::text
