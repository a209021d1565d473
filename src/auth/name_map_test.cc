#include "auth/name_map.h"

#include <gtest/gtest.h>

#include <map>
#include <string>
#include <utility>
#include <vector>

#include "base/rng.h"

namespace etcd::auth {
namespace {

struct NamedNumber {
  std::string name;
  int number = 0;
};

TEST(NameMap, KeepsEachCopyEqualToAnOrderedMap) {
  constexpr int kNames = 2000;
  std::vector<std::pair<NameMap<NamedNumber>, std::map<std::string, int>>> copies;
  NameMap<NamedNumber> map;
  std::map<std::string, int> model;
  base::Rng rng(1);
  for (int step = 0; step < 10'000; ++step) {
    const std::string name = std::to_string(rng.below(kNames));
    if (rng.below(3) == 0) {
      map.erase(name);
      model.erase(name);
    } else {
      map.put({name, step});
      model[name] = step;
    }
    if (step % 999 == 0) copies.emplace_back(map, model);
  }
  for (const auto& [copy, expected] : copies) {
    for (int i = 0; i < kNames; ++i) {
      const std::string name = std::to_string(i);
      const NamedNumber* const found = copy.find(name);
      ASSERT_EQ(found ? found->number : -1, expected.contains(name) ? expected.at(name) : -1);
    }
  }
}

}  // namespace
}  // namespace etcd::auth
