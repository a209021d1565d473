#include "kube/write_order.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <numeric>
#include <random>

#include "kube/testing/objects.h"

namespace etcd::kube {
namespace {

using testing::protobuf_object;

// "1 2|pause 0": the indexes, step by step. Value 0 is a namespace.
std::string order_of(const std::vector<std::string>& values) {
  std::vector<Object> objects;
  objects.reserve(values.size());
  for (const std::string& value : values) objects.push_back({value, objects.empty()});
  std::string text;
  for (const Step& step : write_order(objects)) {
    text += step.needs_pause ? "|pause" : "|";
    for (const std::size_t index : step.objects) text += " " + std::to_string(index);
  }
  return text;
}

TEST(WriteOrder, PutsOwnersFirstAndNamespacesLast) {
  EXPECT_EQ(order_of({protobuf_object({"namespace"}), protobuf_object({"pod", {{.uid = "set"}}}),
                      "k8s:enc:secret", protobuf_object({"set", {{.uid = "deployment"}}}),
                      protobuf_object({"deployment", {{.uid = "absent"}}}), "other"}),
            "| 4 5| 3| 1| 2|pause 0");
}

TEST(WriteOrder, PutsDependentsOfANamespaceAfterIt) {
  EXPECT_EQ(
      order_of({protobuf_object({"namespace"}), protobuf_object({"a", {{.uid = "namespace"}}})}),
      "|pause 0| 1");
}

TEST(WriteOrder, PutsVolumesAfterNamespacesBelowAnyRoot) {
  const std::vector<Object> objects = {
      object_at("/k8s/a/persistentvolumes/disk", "k8s:enc:"),
      object_at("/k8s/a/namespaces/team", "k8s:enc:"),
      object_at("/k8s/a/persistentvolumeclaims/team/a", "k8s:enc:")};
  const std::vector<Step> steps = write_order(objects);
  ASSERT_EQ(steps.size(), 3u);
  EXPECT_EQ(steps.back().objects, std::vector<std::size_t>{0});
  EXPECT_TRUE(steps.back().needs_pause);
}

TEST(WriteOrder, DoesNotPauseWithoutDependents) {
  EXPECT_EQ(order_of({"namespace", "a", protobuf_object({"b"})}), "| 1 2| 0");
}

TEST(WriteOrder, SurvivesCycles) {
  EXPECT_EQ(order_of({"namespace", protobuf_object({"a", {{.uid = "b"}}}),
                      protobuf_object({"b", {{.uid = "a"}}})}),
            "| 1 2|pause 0");
}

TEST(WriteOrder, OrdersRandomGraphsOfOwners) {
  constexpr std::size_t kObjects = 16;
  for (unsigned seed = 0; seed < 200; ++seed) {
    std::mt19937 random(seed);
    std::vector<std::size_t> place(kObjects);
    std::iota(place.begin(), place.end(), 0);
    std::ranges::shuffle(place, random);
    std::vector<std::string> values(kObjects);
    std::vector<Object> objects(kObjects);
    std::vector<std::pair<std::size_t, std::size_t>> owned;
    for (std::size_t i = 0; i < kObjects; ++i) {
      Metadata metadata{.uid = std::to_string(i)};
      while (i > 0 && random() % 3 > 0) {
        const std::size_t owner = random() % i;
        metadata.owners.push_back({std::to_string(owner)});
        owned.emplace_back(place[owner], place[i]);
      }
      values[place[i]] = protobuf_object(metadata);
      objects[place[i]] = {values[place[i]], random() % 8 == 0};
    }
    std::vector<int> step_of(kObjects, 0);
    int number = 0;
    for (const Step& step : write_order(objects)) {
      ++number;
      for (const std::size_t index : step.objects) step_of[index] = number;
    }
    EXPECT_EQ(std::ranges::count(step_of, 0), 0) << seed;
    for (const auto& [owner, dependent] : owned)
      EXPECT_LT(step_of[owner], step_of[dependent]) << seed;
  }
}

}  // namespace
}  // namespace etcd::kube
