#include "archive/succession.h"

#include <gtest/gtest.h>

#include <ctime>

#include "archive/target.h"
#include "archive/testing/memory_store.h"
#include "cluster/member.h"

namespace etcd::archive {
namespace {

constexpr std::int64_t kBillion = 1'000'000'000;

class SuccessionTest : public ::testing::Test {
 protected:
  struct Span {
    std::int64_t revision;
    std::int64_t from_s;
    std::int64_t to_s;
  };

  // The history has one copy of the db, and is idle afterwards.
  void add(std::uint64_t cluster, std::uint32_t mark, const Span& span) {
    const WriterId writer = ++last_writer_;
    const Chain chain{.cluster = ClusterId(cluster),
                      .number = writer,
                      .member = MemberId(1),
                      .version = 2,
                      .id = ChainId{writer} << 32,
                      .history = std::uint64_t{mark} << 32 | writer};
    const Base base{.index = LogIndex(5),
                    .revision = Revision(span.revision),
                    .time_ms = span.from_s * 1000,
                    .writer = writer};
    store_.objects[base_folder(chain, base) + "base.json"] = {};
    store_.objects[idle_mark_name(chain.cluster, chain.id, {base.index, span.to_s * 1000})] = {};
  }
  static std::uint32_t after(std::uint64_t cluster) { return mark_of_cluster(ClusterId(cluster)); }

  std::vector<Chain> catalog() { return read_catalog(store_.list("").value()); }
  // Returns the id of the cluster that has the target, or the error.
  std::string answer(const Target& target) {
    const auto found = find_target(store_, catalog(), target);
    return found ? cluster::to_hex(found->history->cluster) : found.error().detail;
  }
  bool asks_for_choice(const Target& target = {}) {
    return answer(target).find("choose one") != std::string::npos;
  }

  testing::MemoryStore store_;
  WriterId last_writer_ = 0;
};

TEST_F(SuccessionTest, NeedsNoChoiceAfterRestoresInPlace) {
  add(0xc, 0, {50, 100, 200});
  add(0xb, after(0xc), {2 * kBillion, 210, 300});
  add(0xa, after(0xb), {4 * kBillion, 310, 400});
  EXPECT_EQ(answer({}), "a");
  EXPECT_EQ(answer({.time_ms = 150'000}), "c");
  EXPECT_EQ(answer({.time_ms = 250'000}), "b");
  EXPECT_EQ(answer({.time_ms = 350'000}), "a");
  EXPECT_EQ(answer({.revision = Revision(50)}), "c");
}

TEST_F(SuccessionTest, OutlivesTheRemovalOfAHistoryInBetween) {
  add(0xc, 0, {50, 100, 200});
  add(0xa, after(0xc), {4 * kBillion, 310, 400});
  add(0xd, after(0xc), {6 * kBillion, 410, 500});
  EXPECT_EQ(answer({}), "d");
}

TEST_F(SuccessionTest, AsksIfTheOldClusterHasRunOn) {
  add(0xc, 0, {50, 100, 211});
  add(0xb, after(0xc), {2 * kBillion, 210, 300});
  EXPECT_TRUE(asks_for_choice());
  EXPECT_EQ(answer({.preferred = ClusterId(0xb)}), "b");
}

TEST_F(SuccessionTest, AsksIfAnOldDiskWithAMarkReturns) {
  add(0xb, after(0xc), {2 * kBillion, 210, 300});
  add(0xa, after(0xc), {4 * kBillion, 310, 400});
  add(0xb, after(0xc), {2 * kBillion, 410, 500});
  EXPECT_TRUE(asks_for_choice());
}

TEST_F(SuccessionTest, LeavesOtherClustersAlone) {
  add(0xc, 0, {50, 100, 200});
  add(0xe, 0, {70, 100, 200});
  add(0xb, after(0xc), {2 * kBillion, 210, 300});
  EXPECT_TRUE(asks_for_choice());
  EXPECT_EQ(answer({}).find("--cluster c "), std::string::npos);
}

TEST_F(SuccessionTest, ListsTheChoicesByTimeAndMarksTheLiveOne) {
  const std::int64_t now_s = std::time(nullptr);
  add(0xc, 0, {50, now_s - 100, now_s - 3});
  add(0xa, after(0xc), {1, now_s - 2, now_s + 100});
  const std::string text = answer({});
  EXPECT_LT(text.find("--cluster c "), text.find("--cluster a ")) << text;
  EXPECT_EQ(text.find(" (live)"), text.size() - 7) << text;
}

TEST_F(SuccessionTest, SeesALiveHistoryWhoseBaseIsNewerThanItsLog) {
  add(0xc, 0, {1, 100, 100});
  const LogFile file{.from = LogIndex(5),
                     .to = LogIndex(6),
                     .revision = Revision(2),
                     .time_ms = 99'000,
                     .writer = 1};
  store_.objects[log_name(catalog().front(), file)] = {};
  const std::vector<HistoryPtr> all = find_histories(store_, catalog()).value();
  ASSERT_EQ(end_of(*all.at(0)).time_ms, file.time_ms);
  EXPECT_TRUE(is_live(*all.at(0), all, 101'000));
}

// The release has made this mark for chain 100000000 at index 5.
TEST_F(SuccessionTest, ReadsTheMarksOfTheLastRelease) {
  add(0xc, 0, {50, 100, 200});
  add(0xb, 0xcf20a2bf, {2 * kBillion, 210, 300});
  EXPECT_EQ(answer({}), "b");
  add(0xa, after(0xb), {4 * kBillion, 310, 400});
  EXPECT_EQ(answer({}), "a");
}

TEST_F(SuccessionTest, NeedsNoChoiceAfterAClockThatWasAhead) {
  add(0xc, 0, {50, 100, 7400});
  const Chain old = catalog().front();
  const std::vector<HistoryPtr> all = find_histories(store_, catalog()).value();
  EXPECT_EQ(mark_for_successor(all.front(), all, 7'401'000), after(0xc));
  add(0xb, mark_for_successor(all.front(), all, 205'000), {2 * kBillion, 210, 300});
  EXPECT_EQ(answer({}), "b");
  const LogFile later{.from = LogIndex(5),
                      .to = LogIndex(6),
                      .revision = Revision(51),
                      .time_ms = 220'000,
                      .writer = 1};
  store_.objects[log_name(old, later)] = {};
  EXPECT_TRUE(asks_for_choice());
}

}  // namespace
}  // namespace etcd::archive
