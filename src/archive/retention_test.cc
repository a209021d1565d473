#include "archive/retention.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <optional>
#include <set>

#include "archive/catalog.h"
#include "base/rng.h"

namespace etcd::archive {
namespace {

constexpr ClusterId kKept(0xc1);
constexpr std::int64_t kMinuteMs = 60'000;

std::vector<std::string> removable_objects(const std::vector<StoredObject>& objects,
                                           ClusterId cluster, const Keep& keep) {
  const std::vector<Chain> catalog = read_catalog(objects);
  const std::vector<const Chain*> ends = branch_ends(catalog);
  const auto own = std::ranges::find(ends, cluster, &Chain::cluster);
  return expired_objects(catalog, merge_chains(catalog, **own), {}, keep);
}

// An archive in which an entry is applied each minute. Each chain has bases in places, and a log
// without a gap.
std::vector<StoredObject> random_archive(base::Rng& rng) {
  std::vector<StoredObject> objects;
  std::uint64_t index = 1;
  const auto add = [&](std::string name) {
    objects.push_back({std::move(name), 10, static_cast<std::int64_t>(index) * kMinuteMs});
  };
  for (std::uint32_t number = 1; number <= 1 + rng.below(3); ++number) {
    const Chain chain{.cluster = kKept, .number = number, .member = MemberId(1)};
    for (std::uint64_t files = 1 + rng.below(20); files > 0; --files) {
      const std::uint64_t to = index + 1 + rng.below(5);
      if (rng.one_in(4)) {
        Base base{.index = LogIndex(index),
                  .revision = Revision(static_cast<std::int64_t>(index)),
                  .time_ms = static_cast<std::int64_t>(index) * kMinuteMs,
                  .writer = 1};
        base.folder = base_folder(chain, base);
        add(part_name(base, 0));
        if (!rng.one_in(5)) add(base.folder + std::string(kBaseDescription));
        if (rng.one_in(2)) add(base.folder + std::string(kBaseChecked));
      }
      LogFile file{.from = LogIndex(index),
                   .to = LogIndex(to),
                   .revision = Revision(static_cast<std::int64_t>(to)),
                   .time_ms = static_cast<std::int64_t>(to) * kMinuteMs,
                   .writer = 1};
      index = to;
      add(log_name(chain, file));
    }
  }
  std::ranges::sort(objects, {}, &StoredObject::name);
  return objects;
}

// How the state at an index is restored: the base, and how far the log after it goes.
std::string way_to(const std::vector<Chain>& catalog, LogIndex index) {
  std::string way = "none";
  for (const Chain& chain : catalog) {
    const Base* base = newest_base(chain, [&](const Base& one) { return one.index <= index; });
    if (base == nullptr) continue;
    way = base->folder + " to " + std::to_string(reach_of(chain, *base).index.value);
  }
  return way;
}

TEST(Retention, KeepsWhatAKeptSecondNeedsWhereverItStops) {
  base::Rng rng(11);
  std::size_t removed_in_all = 0;
  for (int round = 0; round < 2000; ++round) {
    SCOPED_TRACE(round);
    const std::vector<StoredObject> before = random_archive(rng);
    std::int64_t newest_ms = 0;
    for (const StoredObject& object : before) newest_ms = std::max(newest_ms, object.time_ms);
    const Keep keep{.age_ms = static_cast<std::int64_t>(rng.below(60)) * kMinuteMs,
                    .bases = 1 + rng.below(3),
                    .needs_check = rng.one_in(2)};
    const auto names = removable_objects(before, kKept, keep);
    removed_in_all += names.size();
    const std::size_t done = rng.below(names.size() + 1);  // then the process ends
    const std::set<std::string> gone(names.begin(),
                                     names.begin() + static_cast<std::ptrdiff_t>(done));
    std::vector<StoredObject> after = before;
    std::erase_if(after, [&](const StoredObject& object) { return gone.contains(object.name); });
    const std::vector<Chain> whole = read_catalog(before), remainder = read_catalog(after);
    for (std::int64_t time_ms = newest_ms - keep.age_ms; time_ms <= newest_ms;
         time_ms += kMinuteMs) {
      const LogIndex index(static_cast<std::uint64_t>(time_ms / kMinuteMs));
      ASSERT_EQ(way_to(remainder, index), way_to(whole, index)) << index;
    }
  }
  EXPECT_GT(removed_in_all, 1000u);
}

TEST(Retention, KeepsSoManyCopiesAndTouchesNoOtherCluster) {
  std::vector<StoredObject> objects;
  const auto add_bases = [&](ClusterId cluster, std::uint64_t count) {
    const Chain chain{.cluster = cluster, .number = 1, .member = MemberId(1)};
    for (std::uint64_t index = 1; index <= count; ++index) {
      Base base{.index = LogIndex(index), .writer = 1};
      base.folder = base_folder(chain, base);
      objects.push_back(
          {base.folder + std::string(kBaseDescription), 1, static_cast<std::int64_t>(index)});
    }
  };
  add_bases(ClusterId(7), 5);
  add_bases(kKept, 5);
  const auto removed = removable_objects(objects, kKept, {.bases = 2, .needs_check = false});
  ASSERT_EQ(removed.size(), 3u);
  for (const std::string& name : removed) EXPECT_TRUE(name.starts_with("c1/"));
  EXPECT_TRUE(removable_objects(objects, kKept, {.bases = 2, .needs_check = true}).empty());
}

TEST(Retention, RemovesAnUnfinishedBaseUnlessItIsAllThatItsChainHas) {
  std::vector<StoredObject> objects;
  const auto add_base = [&](std::uint32_t number, std::uint64_t index, std::int64_t time_ms) {
    Base base{.index = LogIndex(index), .writer = 1};
    base.folder = base_folder({.cluster = kKept, .number = number, .member = MemberId(1)}, base);
    objects.push_back({part_name(base, 0), 1, time_ms});
    return base;
  };
  const std::int64_t now_ms = 100'000 * kMinuteMs;
  objects.push_back({add_base(1, 1, now_ms).folder + std::string(kBaseDescription), 1, now_ms});
  const Base unfinished = add_base(1, 2, 2);
  add_base(2, 3, 3);
  EXPECT_EQ(removable_objects(objects, kKept, {.bases = 1, .needs_check = false}),
            std::vector{part_name(unfinished, 0)});
}

// While two members keep writing, the note of a side branch is always a little behind.
TEST(Retention, StopsWhereReadersHaveToCompareASideBranch) {
  const auto expired_bases = [](std::uint64_t fork, std::optional<std::uint64_t> noted) {
    std::vector<Chain> catalog = {{.cluster = kKept, .number = 1, .version = 2, .id = 1},
                                  {.cluster = kKept, .number = 2, .version = 2, .id = 2}};
    for (std::uint64_t index = 10; index <= 50; index += 10) {
      catalog[0].bases.push_back({.index = LogIndex(index),
                                  .parts = {std::to_string(index)},
                                  .is_complete = true,
                                  .chain = 1});
    }
    if (noted) catalog[0].inclusions.push_back({.chain = 2, .index = LogIndex(*noted)});
    catalog[1].origin = {.kind = Origin::Kind::kLog, .chain = 1, .index = LogIndex(fork)};
    catalog[1].logs.push_back({.from = LogIndex(fork), .to = LogIndex(48)});
    History own = merge_chains(catalog, catalog[0]);
    own.side_branches = {2};
    auto names = expired_objects(catalog, own, {}, {.bases = 2, .needs_check = false}, {2});
    std::erase(names, "");
    return names;
  };
  using Names = std::vector<std::string>;
  EXPECT_EQ(expired_bases(5, std::nullopt), Names{});
  EXPECT_EQ(expired_bases(29, std::nullopt), Names{"10"});
  EXPECT_EQ(expired_bases(45, std::nullopt), (Names{"10", "20", "30"}));
  EXPECT_EQ(expired_bases(15, 39), (Names{"10", "20"}));
  EXPECT_EQ(expired_bases(15, 45), (Names{"10", "20", "30"}));
}

TEST(Retention, KeepsASideBranchWithTheOldestCopyAsLongAsAnyOtherCopy) {
  const auto expired = [](bool is_checked, Keep keep) {
    const auto base_at = [&](ChainId chain, std::int64_t minute) {
      return Base{.index = LogIndex(static_cast<std::uint64_t>(minute)),
                  .parts = {std::to_string(minute)},
                  .stored_ms = minute * kMinuteMs,
                  .is_complete = true,
                  .is_checked = is_checked,
                  .chain = chain};
    };
    const std::vector<Chain> catalog = {
        {.cluster = kKept, .number = 1, .version = 2, .id = 1, .bases = {base_at(1, 10)}},
        {.cluster = kKept,
         .number = 2,
         .version = 2,
         .id = 2,
         .bases = {base_at(2, 20), base_at(2, 30)},
         .inclusions = {{.chain = 1, .index = LogIndex(10), .name = "note"}}}};
    History own = merge_chains(catalog, catalog[1]);
    own.side_branches = {1};
    return expired_objects(catalog, own, {}, keep);
  };
  using Names = std::vector<std::string>;
  EXPECT_EQ(expired(true, {.age_ms = 10 * kMinuteMs, .bases = 2}), (Names{"10", "note"}));
  EXPECT_EQ(expired(true, {.age_ms = 11 * kMinuteMs, .bases = 2}), Names{});
  EXPECT_EQ(expired(true, {.age_ms = 10 * kMinuteMs, .bases = 3}), Names{});
  EXPECT_EQ(expired(false, {.age_ms = 10 * kMinuteMs, .bases = 2}), Names{});
}

TEST(Retention, IsNotMisledByOneObjectFromTheFuture) {
  std::vector<StoredObject> objects;
  const Chain chain{.cluster = kKept, .number = 1, .member = MemberId(1)};
  for (std::uint64_t index = 1; index <= 5; ++index) {
    Base base{.index = LogIndex(index), .writer = 1};
    base.folder = base_folder(chain, base);
    objects.push_back({base.folder + std::string(kBaseDescription), 1,
                       static_cast<std::int64_t>(index) * kMinuteMs});
  }
  Keep keep{.age_ms = 10 * kMinuteMs, .bases = 2, .needs_check = false, .now_ms = 6 * kMinuteMs};
  EXPECT_TRUE(removable_objects(objects, kKept, keep).empty());
  objects.back().time_ms = 1000 * kMinuteMs;
  EXPECT_TRUE(removable_objects(objects, kKept, keep).empty());
  keep.now_ms = 1000 * kMinuteMs;
  EXPECT_EQ(removable_objects(objects, kKept, keep).size(), 3u);
}

}  // namespace
}  // namespace etcd::archive
