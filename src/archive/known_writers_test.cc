#include "archive/known_writers.h"

#include <gtest/gtest.h>

namespace etcd::archive {
namespace {

constexpr Term kTerm(4);

constexpr ChainId chain_by(WriterId writer) {
  return ChainId{writer} << 32 | 1;
}

TEST(KnownWriters, VouchesForLiveProcessesAndAfterARestartOnlyForTheOwnLog) {
  KnownWriters first(1, {}, LogIndex(0), kTerm);
  first.add(KnownWriters(2, {}, LogIndex(0), kTerm).to_report(LogIndex(30)).writers);
  EXPECT_EQ(first.vouches_up_to(chain_by(1)), kMaxIndex);
  EXPECT_EQ(first.vouches_up_to(chain_by(2)), kMaxIndex);
  EXPECT_EQ(first.vouches_up_to(chain_by(3)), LogIndex());

  const KnownWriters second(3, read_writer_list(to_json(first.to_save(kTerm))).value(),
                            LogIndex(50), kTerm);
  EXPECT_EQ(second.vouches_up_to(chain_by(1)), LogIndex(50));
  EXPECT_EQ(second.vouches_up_to(chain_by(2)), LogIndex(50));
  const KnownWriters third(4, second.to_save(kTerm), LogIndex(90), kTerm);
  EXPECT_EQ(third.vouches_up_to(chain_by(1)), LogIndex(50));
  EXPECT_EQ(third.vouches_up_to(chain_by(3)), LogIndex(90));
}

// The member has crashed, and has then run by hand with --force-new-cluster, or as Go's etcd.
TEST(KnownWriters, VouchesForNoChangeIfTheDataHasRunWithoutTheList) {
  const WriterList saved = KnownWriters(1, {}, LogIndex(0), kTerm).to_save(kTerm);
  const KnownWriters later(2, saved, LogIndex(500), kTerm.next());
  EXPECT_EQ(later.vouches_up_to(chain_by(1)), LogIndex(1));
}

TEST(KnownWriters, InheritsOnlyTheFirstMark) {
  KnownWriters writers(1, {}, LogIndex(0), kTerm);
  for (const std::uint32_t mark : {0U, 7U, 0U, 9U}) writers.hear({.successor_mark = mark});
  EXPECT_EQ(writers.to_save(kTerm).successor_mark, 7U);
}

TEST(KnownWriters, KeepsALongLivedLeaderBesideAMemberThatRestartsOften) {
  KnownWriters writers(1, {}, LogIndex(0), kTerm);
  for (WriterId id = 100; id < 1100; ++id)
    writers.add({{id, LogIndex(id), true}, {2, LogIndex(id), true}});
  EXPECT_EQ(writers.vouches_up_to(chain_by(2)), kMaxIndex);
  EXPECT_LT(writers.to_save(kTerm).writers.size(), 100u);
}

TEST(KnownWriters, ReadsVersion1AndRejectsOtherTexts) {
  const auto list = read_writer_list(
      R"({"version":1,"writers":[{"id":"a1","index":7},{"id":"b2","index":0,"live":true}],)"
      R"("successorMark":"c3"})");
  ASSERT_TRUE(list);
  EXPECT_EQ(list->writers, (std::vector<KnownWriter>{{0xa1, LogIndex(7)}, {0xb2, {}, true}}));
  EXPECT_EQ(list->successor_mark, 0xc3u);
  for (const char* text : {"", "{}", R"({"version":2})", R"({"version":1,"writers":[{"id":"x"}]})"})
    EXPECT_FALSE(read_writer_list(text)) << text;
}

}  // namespace
}  // namespace etcd::archive
