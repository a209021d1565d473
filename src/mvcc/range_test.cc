#include "mvcc/range.h"

#include <gtest/gtest.h>

#include <span>

#include "base/rng.h"
#include "mvcc/read_view.h"
#include "mvcc/testing/store_rig.h"

namespace etcd::mvcc::testing {
namespace {

// There are enough keys to choose the best ones several times, and many of them are equal.
TEST(SortedRange, WithALimitIsTheStartOfTheOneWithout) {
  StoreRig rig;
  base::Rng rng(1);
  for (int i = 0; i < 20'000; ++i) {
    rig.put("k" + std::to_string(rng.below(12'000)), std::to_string(rng.below(50)));
  }
  const ReadViewRef view = rig.view();
  for (int kind = 0; kind < 5 * 3; ++kind) {
    RangeOptions options{.key = "k",
                         .range_end = "l",
                         .sort_order = static_cast<SortOrder>(kind % 3),
                         .sort_target = static_cast<SortTarget>(kind / 3),
                         .keys_only = kind % 2 == 0,
                         .min_mod_revision = Revision(kind % 4 == 0 ? 500 : 0)};
    const RangeResult all = range(*view, options).value();
    for (const std::size_t limit : {std::size_t{3}, std::size_t{2500}}) {
      options.limit = static_cast<std::int64_t>(limit);
      const RangeResult first = range(*view, options).value();
      EXPECT_TRUE(std::ranges::equal(first.kvs, std::span(all.kvs).first(limit))) << kind;
      EXPECT_EQ(first.count, all.count) << kind;
      EXPECT_TRUE(first.more) << kind;
    }
  }
}

}  // namespace
}  // namespace etcd::mvcc::testing
