#include "watch/pace.h"

#include <gtest/gtest.h>

#include <algorithm>

namespace etcd::watch {
namespace {

constexpr std::int64_t kMs = 1'000'000;
constexpr std::int64_t kSecond = 1000 * kMs;

// A loop that tells history, a writer at a steady rate, and watchers far behind to whom each revision costs the same.
class World {
 public:
  struct Load {
    std::int64_t writes_a_second = 0;
    std::int64_t revision_ns = 0;  // to tell one to all of them
    std::int64_t way = 0;          // revisions that they are behind at the beginning
    int loops = 1;                 // So many loops do the same.
  };
  explicit World(const Load& load) : load_(load) {}

  // Steps until they have arrived, or `limit_ns` is over.
  void run(std::int64_t limit_ns) {
    while (is_behind() && passed_ns() < limit_ns) {
      const std::int64_t began_ns = now_ns_;
      const History history = pace_.next(Revision(5 + written()), began_ns);
      if (history != History::kWaits) tell(history == History::kFast ? kMs : kMs / 10);
      pace_.ended(now_ns_, 0, is_behind(), load_.loops);
      told_ns_ += now_ns_ - began_ns;
      now_ns_ += 5'000;  // the rest of a pass
      if (pace_.due_ns() > now_ns_) now_ns_ = (pace_.due_ns() / kMs + 1) * kMs;  // as timers fire
    }
  }

  // Who is near the end does not wait any more.
  bool is_behind() const { return way() > HubLimits().near; }
  std::int64_t passed_ns() const { return now_ns_ - kBeganNs; }
  // Of the loop's time, what history has had after the grace.
  double share() const {
    return static_cast<double>(told_ns_ - Pace::kGraceNs * 2 / std::max(load_.loops, 2)) /
           static_cast<double>(passed_ns());
  }

  // The most that it may take: all patience, and then as long as a loop needs that does nothing else, while more is written.
  std::int64_t bound_ns() const {
    const std::int64_t way = load_.way + load_.writes_a_second * (Pace::kPatienceNs / kSecond);
    const double news = static_cast<double>(load_.writes_a_second * load_.revision_ns) * 1e-9;
    return Pace::kPatienceNs + static_cast<std::int64_t>(1.1 * static_cast<double>(way * load_.revision_ns) / (1 - news));
  }

 private:
  static constexpr std::int64_t kBeganNs = 1000 * kSecond;

  std::int64_t written() const { return passed_ns() / kMs * load_.writes_a_second / 1000; }
  std::int64_t way() const { return load_.way + written() - told_; }
  // A slice: at least one revision, however long that takes.
  void tell(std::int64_t slice_ns) {
    const std::int64_t revisions = std::clamp<std::int64_t>(slice_ns / load_.revision_ns, 1, way());
    told_ += revisions;
    now_ns_ += revisions * load_.revision_ns;
  }

  const Load load_;
  Pace pace_;
  std::int64_t told_ = 0;
  std::int64_t told_ns_ = 0;
  std::int64_t now_ns_ = kBeganNs;
};

TEST(Pace, WhoeverIsBehindArrivesInBoundedTimeHoweverMuchIsWritten) {
  const World::Load loads[] = {
      {.writes_a_second = 100, .revision_ns = 800'000, .way = 2'000},  // 2,000 watchers of a prefix
      {.writes_a_second = 100, .revision_ns = 800'000, .way = 100'000},
      {.writes_a_second = 1'000, .revision_ns = 500'000, .way = 10'000},
      {.writes_a_second = 10'000, .revision_ns = 2'000, .way = 1'000'000},
      {.writes_a_second = 21, .revision_ns = 20 * kMs, .way = 2'000},
  };
  for (const World::Load& load : loads) {
    World world(load);
    world.run(2 * world.bound_ns());
    EXPECT_FALSE(world.is_behind()) << load.revision_ns;
    EXPECT_LE(world.passed_ns(), world.bound_ns()) << load.revision_ns;
  }
}

TEST(Pace, LetsShortWorkRunWithoutPauses) {
  World world({.writes_a_second = 1'000, .revision_ns = 1'000, .way = 90'000});
  world.run(Pace::kPatienceNs);
  EXPECT_LE(world.passed_ns(), 91 * kMs);
}

TEST(Pace, LetsAThousandWatchesResumeWithoutPauses) {
  World world({.writes_a_second = 200, .revision_ns = 250'000, .way = 4'000});
  world.run(Pace::kPatienceNs);
  EXPECT_LE(world.passed_ns(), kSecond);
}

TEST(Pace, GivesSixteenLoopsTheShareOfTwo) {
  World world({.writes_a_second = 10'000, .revision_ns = 200'000, .way = 100'000, .loops = 16});
  world.run(Pace::kPatienceNs / 5);
  EXPECT_LE(16 * world.share(), 2 * 0.04);
}

TEST(Pace, WhoHasAShortWayTakesLittleOfTheLoop) {
  World world({.writes_a_second = 1'000, .revision_ns = 1'000, .way = 1'100'000});
  world.run(Pace::kPatienceNs);
  EXPECT_FALSE(world.is_behind());
  EXPECT_LE(world.passed_ns() - Pace::kGraceNs, 3900 * kMs);
  EXPECT_LE(world.share(), 0.04);
}

TEST(Pace, WhoHasALongWayTakesLittleAtFirst) {
  World world({.writes_a_second = 10'000, .revision_ns = 200'000, .way = 100'000});
  world.run(Pace::kPatienceNs / 5);
  EXPECT_TRUE(world.is_behind());
  EXPECT_LE(world.share(), 0.04);
}

TEST(Pace, HistoryIsFastWhileNobodyWrites) {
  Pace pace;
  std::int64_t now_ns = 1000 * kSecond;
  pace.next(Revision(5), now_ns);  // the first revision that it sees may be new
  now_ns += Pace::kQuietNs + 1;
  for (int i = 0; i < 2 * Pace::kGraceNs / kMs; ++i) {
    EXPECT_EQ(pace.next(Revision(5), now_ns), History::kFast);
    now_ns += kMs;
    pace.ended(now_ns, 0, true);
    EXPECT_LE(pace.due_ns(), now_ns);
  }
}

// Gentle slices beside a writer, each as soon as it is due.
struct Slices {
  Slices() { use_up_the_grace(); }
  void use_up_the_grace() {
    EXPECT_EQ(pace.next(Revision(++revision), now_ns), History::kFast);
    now_ns += Pace::kGraceNs;
    pace.ended(now_ns, 0, true);
  }
  // Returns how many milliseconds the pause lasts after one that takes `took_ns`, and then some time to send `bytes`.
  double pause_after(std::int64_t took_ns, std::uint64_t bytes = 0) {
    now_ns = std::max(now_ns, pace.due_ns());
    EXPECT_EQ(pace.next(Revision(++revision), now_ns), History::kGentle);
    now_ns += took_ns;
    pace.ended(now_ns, bytes, true);
    return static_cast<double>(pace.due_ns() - now_ns) * 1e-6;
  }

  Pace pace;
  std::int64_t revision = 5;
  std::int64_t now_ns = 1000 * kSecond;
};

TEST(Pace, APauseIsManyTimesItsSliceButNeverVeryLong) {
  Slices slices;
  for (int i = 0; i < 3; ++i) slices.pause_after(kMs / 10);  // timers may have been late: the first are shorter
  EXPECT_NEAR(slices.pause_after(kMs / 10), 3.2, 0.1);
  EXPECT_NEAR(slices.pause_after(kMs / 10, static_cast<std::uint64_t>(4 * kMs / 10 / Pace::kByteNs)), 0.4 + 5 * 3.2, 0.1);
  EXPECT_LE(slices.pause_after(kSecond), 40.001);
}

TEST(Pace, WaitingIsNotForgottenInAQuietMoment) {
  Slices slices;
  const double first = slices.pause_after(10 * kMs);
  for (const std::int64_t end_ns = slices.now_ns + Pace::kPatienceNs / 2; slices.now_ns < end_ns; slices.now_ns += kSecond / 2) {
    slices.pause_after(10 * kMs);
  }
  slices.now_ns += 2 * Pace::kQuietNs;  // nobody writes
  EXPECT_LT(slices.pause_after(10 * kMs), 0.6 * first);
  slices.now_ns += 2 * Pace::kForgottenNs;  // nobody is behind
  slices.use_up_the_grace();
  EXPECT_GT(slices.pause_after(10 * kMs), 0.9 * first);
}

}  // namespace
}  // namespace etcd::watch
