#include "mvcc/records_by_key.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <limits>
#include <tuple>

#include "base/rng.h"

namespace etcd::mvcc {
namespace {

auto fields_of(const KeyRecord& one) {
  return std::tie(one.key, one.change, one.created, one.version, one.value_bytes, one.sum,
                  one.lease);
}

// Some keys are longer than a chunk, and some numbers are ones that only a damaged db has.
KeyRecord draw_record(base::Rng& rng, Revision revision) {
  const auto number = [&] {
    const auto small = static_cast<std::int64_t>(rng.below(300));
    return rng.one_in(20) ? std::numeric_limits<std::int64_t>::min() + small : small;
  };
  std::string key(rng.one_in(500) ? 20'000 : rng.below(3), rng.one_in(2) ? '\xff' : '\0');
  if (!rng.one_in(50)) key += std::to_string(rng.below(400));
  return {std::move(key),
          {{revision, static_cast<std::int64_t>(rng.below(1000))}, rng.one_in(4)},
          Revision(number()),
          number(),
          static_cast<std::uint32_t>(rng.below(1 << 20)),
          static_cast<std::uint32_t>(rng.next()),
          LeaseId(rng.one_in(2) ? 0 : number())};
}

TEST(RecordsByKey, MergesAnyBatchesByKeyAndThenByRevision) {
  for (std::uint64_t seed = 1; seed <= 12; ++seed) {
    base::Rng rng(seed);
    std::vector<KeyRecord> expected;
    RecordsByKey records;
    Revision revision(1);
    for (std::uint64_t batches = seed; batches > 0; --batches) {
      IndexRecords batch;
      for (std::uint64_t left = rng.one_in(5) ? 0 : rng.below(2500); left > 0; --left) {
        const KeyRecord& one = expected.emplace_back(draw_record(rng, revision = revision.next()));
        batch.add(one.key, one.change, one.created, one.version, one.value_bytes, one.lease,
                  one.sum);
      }
      records.add(batch);
    }
    std::ranges::stable_sort(expected, {}, &KeyRecord::key);
    for (std::size_t i = 0; i < expected.size(); ++i) {
      ASSERT_FALSE(records.empty());
      ASSERT_TRUE(fields_of(records.front()) == fields_of(expected[i])) << seed << " " << i;
      const bool repeats = i + 1 < expected.size() && expected[i + 1].key == expected[i].key;
      ASSERT_EQ(records.pop(), repeats);
      ASSERT_EQ(records.popped_key(), expected[i].key);
    }
    EXPECT_TRUE(records.empty());
  }
}

}  // namespace
}  // namespace etcd::mvcc
