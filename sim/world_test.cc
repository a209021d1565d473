#include "sim/world.h"

#include <gtest/gtest.h>

#include <map>

namespace etcd::sim {
namespace {

constexpr std::size_t kAll = 100'000'000;

TEST(World, ASeedGivesTheSameTraceToTheByte) {
  for (std::uint64_t seed : {1, 2, 7}) {
    Profile profile = draw_profile(seed);
    profile.duration_ns = 5 * kSecond;
    const Report first = World(profile, kAll).run();
    const Report second = World(profile, kAll).run();
    EXPECT_FALSE(first.violation) << *first.violation;
    EXPECT_GT(first.events, 1000U);
    EXPECT_EQ(first.trace, second.trace);
    EXPECT_EQ(first.trace_hash, second.trace_hash);
  }
}

TEST(Profile, PlaysEachSceneInItsTurn) {
  std::map<Scene, int> worlds;
  for (std::uint64_t seed = 1; seed <= 120; ++seed) ++worlds[draw_profile(seed).scene];
  EXPECT_EQ(worlds[Scene::kNone], 82);
  EXPECT_EQ(worlds[Scene::kRottingDisks], 5);
  EXPECT_EQ(worlds[Scene::kSecondHistory], 4);
  EXPECT_EQ(worlds[Scene::kBadLinks], 5);
  worlds.erase(Scene::kNone);
  worlds.erase(Scene::kBadLinks);
  worlds.erase(Scene::kRottingDisks);
  worlds.erase(Scene::kSecondHistory);
  EXPECT_EQ(worlds.size(), 12U);
  for (const auto& [scene, count] : worlds) EXPECT_EQ(count, 2) << static_cast<int>(scene);
}

// What one seed draws is not what its neighbour has drawn, one place on: then some kinds of worlds
// came in runs, and were missing for hundreds of seeds.
TEST(Profile, SpreadsStormsOverTheSeeds) {
  int storms = 0, in_a_row = 0;
  bool was_storm = false;
  for (std::uint64_t seed = 1; seed <= 2000; ++seed) {
    const bool is_storm = draw_profile(seed).hunts_leaders;
    storms += is_storm ? 1 : 0;
    in_a_row += is_storm && was_storm ? 1 : 0;
    was_storm = is_storm;
  }
  EXPECT_NEAR(storms, 200, 50);
  EXPECT_LT(in_a_row, 50);  // 20 of 200 by chance
}

TEST(World, OtherSeedsGiveOtherTraces) {
  Profile profile = draw_profile(3);
  profile.duration_ns = 2 * kSecond;
  const Report first = World(profile, 0).run();
  profile.seed = 4;
  const Report second = World(profile, 0).run();
  EXPECT_NE(first.trace_hash, second.trace_hash);
}

}  // namespace
}  // namespace etcd::sim
