#include "node/duties/space_watch.h"

#include <gtest/gtest.h>

#include "apply/request.h"
#include "apply/testing/replica.h"
#include "base/testing/units.h"

namespace etcd::node {
namespace {

using base::kSecond;
constexpr std::int64_t kWatchedQuotaBytes = 100'000'000;

struct SpaceWatchTest : ::testing::Test {
  void raise_alarm() {
    ASSERT_TRUE(state.request(apply::RequestKind::kAlarm,
                              apply::encode_alarm({.action = apply::AlarmAction::kActivate,
                                                   .member = MemberId(1),
                                                   .alarm = cluster::AlarmType::kNoSpace})));
  }
  void set_use(std::int64_t bytes) {
    ASSERT_TRUE(
        state.machine().move_to(state.db().begin_read(), {.total = bytes, .in_use = bytes}));
  }
  bool ends_alarm() {
    has_ended = false;
    watch.step(state.machine(), false, now_ns += 10 * kSecond);
    return has_ended;
  }

  apply::testing::Replica state;
  std::int64_t now_ns = 0;
  bool has_ended = false;
  SpaceWatch watch{{.quota = {.bytes = kWatchedQuotaBytes}, .member = MemberId(1)},
                   {.end_alarm = [this](MemberId) { has_ended = true; }, .compact = {}},
                   base::null_logger()};
};

TEST_F(SpaceWatchTest, KeepsAnAlarmThatCameWhileThereWasRoom) {
  EXPECT_FALSE(ends_alarm());
  raise_alarm();
  EXPECT_FALSE(ends_alarm());
}

TEST_F(SpaceWatchTest, EndsAnAlarmThatTheStartHasFound) {
  raise_alarm();
  EXPECT_TRUE(ends_alarm());
}

TEST_F(SpaceWatchTest, EndsAnAlarmThatCameWithALeadersSnapshot) {
  EXPECT_FALSE(ends_alarm());
  raise_alarm();
  watch.on_snapshot();
  EXPECT_TRUE(ends_alarm());
}

// A restore under another token gives the members new ids, and begins with the first term.
TEST_F(SpaceWatchTest, EndsTheAlarmOfARestoredBackupAsTheLeader) {
  const std::string alarm = apply::encode_alarm({.action = apply::AlarmAction::kActivate,
                                                 .member = MemberId(7),
                                                 .alarm = cluster::AlarmType::kNoSpace});
  raft::Entry entry = state.next_entry(
      raft::EntryType::kNormal, apply::encode_internal(1, apply::RequestKind::kAlarm, alarm));
  entry.term = Term(1);
  ASSERT_TRUE(state.apply(entry));
  EXPECT_FALSE(ends_alarm());
  ASSERT_TRUE(state.apply_normal(""));  // The first entry of a leader.
  watch.step(state.machine(), true, now_ns += 10 * kSecond);
  EXPECT_TRUE(has_ended);
}

// A Defragment may end while the alarm is on its way through the log.
TEST_F(SpaceWatchTest, EndsAnAlarmIfRoomCameBeforeIt) {
  set_use(kWatchedQuotaBytes);
  EXPECT_FALSE(ends_alarm());
  set_use(kWatchedQuotaBytes / 2);
  EXPECT_FALSE(ends_alarm());
  raise_alarm();
  EXPECT_TRUE(ends_alarm());
}

}  // namespace
}  // namespace etcd::node
