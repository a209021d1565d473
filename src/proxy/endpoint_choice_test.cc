#include "proxy/endpoint_choice.h"

#include <gtest/gtest.h>

#include <map>

namespace etcd::proxy {
namespace {

EndpointChoice choice_of(std::vector<Endpoint> endpoints) {
  return EndpointChoice(std::move(endpoints), base::Rng(1));
}

std::map<std::size_t, int> count(EndpointChoice& choice, int times) {
  std::map<std::size_t, int> counts;
  for (int i = 0; i < times; ++i) ++counts[choice.next().value()];
  return counts;
}

TEST(EndpointChoice, PicksRoundRobinWithoutWeights) {
  EndpointChoice choice = choice_of(std::vector<Endpoint>(3));
  EXPECT_EQ(count(choice, 30), (std::map<std::size_t, int>{{0, 10}, {1, 10}, {2, 10}}));
  choice.set_active(1, false);
  EXPECT_EQ(count(choice, 30), (std::map<std::size_t, int>{{0, 15}, {2, 15}}));
}

TEST(EndpointChoice, UsesALowerPriorityOnlyIfTheBestIsInactive) {
  EndpointChoice choice = choice_of({{.priority = 2}, {.priority = 1}, {.priority = 2}});
  EXPECT_EQ(count(choice, 10), (std::map<std::size_t, int>{{1, 10}}));
  choice.set_active(1, false);
  EXPECT_EQ(count(choice, 10), (std::map<std::size_t, int>{{0, 5}, {2, 5}}));
  choice.set_active(0, false);
  choice.set_active(2, false);
  EXPECT_EQ(choice.next(), std::nullopt);
}

TEST(EndpointChoice, SharesByWeight) {
  EndpointChoice choice = choice_of({{.weight = 10}, {.weight = 30}, {.weight = 0}});
  auto counts = count(choice, 40'000);
  EXPECT_NEAR(counts[0], 9'900, 400);
  EXPECT_NEAR(counts[1], 29'700, 400);
  EXPECT_NEAR(counts[2], 400, 100);
}

}  // namespace
}  // namespace etcd::proxy
