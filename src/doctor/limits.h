// The limits that the checks share with packaging/monitoring/alerts.yaml. limits_test compares
// them.
#pragma once

#include <chrono>
#include <cstdint>

namespace etcd::doctor {

// A limit for a histogram is the bound of one of its buckets.
inline constexpr std::chrono::milliseconds kVerySlowSync(128);
inline constexpr std::int64_t kMaxVerySlowSyncsPercent = 1;
inline constexpr std::chrono::seconds kMaxWalWait(5);
inline constexpr std::int64_t kMaxLeaderChangesInQuarterHour = 4;

inline constexpr std::int64_t kMaxUsedPercent = 80;  // Of the quota, and of the file descriptors.
inline constexpr std::int64_t kWalSegmentBytes = 64'000'000;
inline constexpr std::int64_t kMinFreeBytes = 2 * kWalSegmentBytes;

inline constexpr std::int64_t kCertificateNoticeSeconds = std::int64_t{7} * 86'400;
inline constexpr std::int64_t kMaxArchiveDelaySeconds = 10;
inline constexpr std::int64_t kEventNoticeSeconds = 3600;  // An event is reported for so long.

}  // namespace etcd::doctor
