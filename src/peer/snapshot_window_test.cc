#include "peer/snapshot_window.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <chrono>
#include <deque>

namespace etcd::peer {
namespace {

struct WindowedLink {
  std::uint64_t bytes_per_ms;
  int round_trip_ms;
};

// Sends for 20 s, and checks the second half: the link is busy, and its queue short.
void send_over(const WindowedLink& link) {
  SnapshotWindow window({});
  std::deque<std::uint64_t> travelling(static_cast<std::size_t>(link.round_trip_ms), 0);
  std::uint64_t sent = 0;
  std::uint64_t carried = 0;
  std::uint64_t carried_in_first_half = 0;
  for (int ms = 1; ms <= 20'000; ++ms) {
    const std::uint64_t acknowledged = travelling.front();
    travelling.pop_front();
    window.observe(acknowledged, std::chrono::milliseconds(ms));
    sent = std::max(sent, acknowledged + window.bytes());
    carried = std::min(sent, carried + link.bytes_per_ms);
    travelling.push_back(carried);
    if (ms <= 10'000) carried_in_first_half = carried;
    ASSERT_TRUE(ms <= 10'000 || sent - carried <= 110 * link.bytes_per_ms) << ms;
  }
  EXPECT_GE(carried - carried_in_first_half, 9'900 * link.bytes_per_ms);
}

TEST(SnapshotWindow, FillsTheLinkButNotItsQueue) {
  for (const std::uint64_t bytes_per_ms : {500, 12'500, 1'250'000}) {
    for (const int round_trip_ms : {1, 60, 300}) {
      SCOPED_TRACE(std::to_string(bytes_per_ms) + " " + std::to_string(round_trip_ms));
      send_over({bytes_per_ms, round_trip_ms});
    }
  }
}

}  // namespace
}  // namespace etcd::peer
