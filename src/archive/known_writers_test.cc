#include "archive/known_writers.h"

#include <gtest/gtest.h>

namespace etcd::archive {
namespace {

constexpr ChainId chain_by(WriterId writer) {
  return ChainId{writer} << 32 | 1;
}

TEST(KnownWriters, VouchesForLiveProcessesAndAfterARestartOnlyForTheOwnLog) {
  KnownWriters first(1, {}, LogIndex(0));
  first.add(KnownWriters(2, {}, LogIndex(0)).to_report(LogIndex(30)).writers);
  EXPECT_EQ(first.vouches_up_to(chain_by(1)), kMaxIndex);
  EXPECT_EQ(first.vouches_up_to(chain_by(2)), kMaxIndex);
  EXPECT_EQ(first.vouches_up_to(chain_by(3)), LogIndex());

  const KnownWriters second(3, read_writer_list(to_json(first.to_save())).value(), LogIndex(50));
  EXPECT_EQ(second.vouches_up_to(chain_by(1)), LogIndex(50));
  EXPECT_EQ(second.vouches_up_to(chain_by(2)), LogIndex(50));
  const KnownWriters third(4, second.to_save(), LogIndex(90));
  EXPECT_EQ(third.vouches_up_to(chain_by(1)), LogIndex(50));
  EXPECT_EQ(third.vouches_up_to(chain_by(3)), LogIndex(90));
}

TEST(KnownWriters, KeepsALongLivedLeaderBesideAMemberThatRestartsOften) {
  KnownWriters writers(1, {}, LogIndex(0));
  for (WriterId id = 100; id < 1100; ++id)
    writers.add({{id, LogIndex(id), true}, {2, LogIndex(id), true}});
  EXPECT_EQ(writers.vouches_up_to(chain_by(2)), kMaxIndex);
  EXPECT_LT(writers.to_save().writers.size(), 100u);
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
