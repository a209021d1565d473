#include "archive/listing.h"

#include <gtest/gtest.h>

#include "archive/history.h"
#include "archive/testing/memory_store.h"

namespace etcd::archive {
namespace {

// An archive that may not delete: each day has a base, 2,000 log files, and their joined files.
class LargeArchive : public ::testing::Test {
 protected:
  static constexpr std::uint64_t kDay = 2000;
  static constexpr std::uint64_t kDays = 24;
  static constexpr std::uint64_t kEnd = 1 + kDays * kDay;

  LargeArchive() {
    Chain chain{.cluster = ClusterId(1), .version = 2, .history = 5};
    for (std::uint64_t index = 1; index < kEnd; ++index) {
      if (index % (8 * kDay) == 1) {
        if (chain.number > 0) chain.origin = {Origin::Kind::kLog, chain.id, LogIndex(index)};
        ++chain.number;
        chain.id = ChainId{chain.number} << 32;
      }
      if (index % kDay == 1) {
        const Base base{
            .index = LogIndex(index), .revision = revision_at(index), .writer = chain.number};
        store_.objects[base_folder(chain, base) + "base.json"];
      }
      add_log(chain, index, index + 1);
      if (index % 500 == 1) add_log(chain, index, index + 500);
    }
  }

  static Revision revision_at(std::uint64_t index) {
    return Revision(static_cast<std::int64_t>(index));
  }
  void add_log(const Chain& chain, std::uint64_t from, std::uint64_t to) {
    store_.objects[log_name(chain, {.from = LogIndex(from),
                                    .to = LogIndex(to),
                                    .revision = revision_at(to),
                                    .writer = chain.number})];
  }

  History listed(Listing listing) {
    listing.max_logs = 100;
    const std::vector<Chain> catalog = list_chains(store_, listing).value();
    const std::vector<const Chain*> ends = branch_ends(catalog);
    EXPECT_EQ(ends.size(), 1u);
    return merge_chains(catalog, *ends.at(0));
  }
  static LogIndex reached_from_day(const History& history, std::size_t day) {
    return reach_of(history, history.bases.at(day)).index;
  }

  testing::MemoryStore store_;
};

TEST_F(LargeArchive, ListsOnlyTheLastTwoDaysForTheNewestState) {
  const History history = listed({});
  EXPECT_EQ(history.bases.size(), kDays);
  EXPECT_EQ(reached_from_day(history, kDays - 2), LogIndex(kEnd));
  EXPECT_LT(store_.listed, 4 * kDay);
  for (const Stretch& stretch : stretches_of(history))
    EXPECT_NE(stretch.next, Stretch::Next::kMissingFiles);
}

TEST_F(LargeArchive, ListsTheDaysBeforeAnEarlierState) {
  for (std::size_t day = 1; day < kDays; ++day) {
    const Target target{.revision = revision_at(day * kDay + 700)};
    const History history = listed({.first = target, .last = target});
    EXPECT_GE(reached_from_day(history, day - 1), LogIndex((day + 1) * kDay + 1)) << day;
    EXPECT_LT(history.logs.size(), 7 * kDay) << day;
  }
}

TEST_F(LargeArchive, HoldsFewNamesWithoutTheJoinedFiles) {
  const History history = listed({.first = {.revision = Revision(0)}, .omits_joined_files = true});
  EXPECT_EQ(reached_from_day(history, 0), LogIndex(kEnd));
  EXPECT_EQ(history.listed_from, LogIndex());
  EXPECT_LT(history.logs.size(), kDays * kDay / 50);
}

TEST_F(LargeArchive, ShowsAGapInTheListedPart) {
  std::erase_if(store_.objects, [](const auto& object) {
    return object.first.find("/log/00000000000475") != std::string::npos;
  });
  EXPECT_EQ(stretches_of(listed({})).back().next, Stretch::Next::kMissingFiles);
}

}  // namespace
}  // namespace etcd::archive
