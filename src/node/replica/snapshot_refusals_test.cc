#include "node/replica/snapshot_refusals.h"

#include <gtest/gtest.h>

#include <memory>
#include <string>
#include <vector>

namespace etcd::node {
namespace {

struct CountedLines : base::LogSink {
  void write(std::string_view line) override { lines.emplace_back(line); }
  std::vector<std::string> lines;
};

TEST(SnapshotRefusals, SayWhatToDoOnceTheyRepeat) {
  const auto kept = std::make_shared<CountedLines>();
  base::Logger logger(kept, base::LogLevel::kInfo, base::LogFormat::kJson, base::system_clock());
  Board board;
  SnapshotRefusals refusals(board, logger);
  refusals.refused({Errc::kCorrupt, "a damaged page"});
  refusals.refused({Errc::kCorrupt, "a damaged page"});
  refusals.received();
  for (int i = 0; i < 13; ++i) {
    EXPECT_EQ(kept->lines.size(), i < 3 ? 0U : i < 6 ? 1U : i < 12 ? 2U : 3U) << i;
    refusals.refused({Errc::kCorrupt, "a damaged page"});
  }
  EXPECT_EQ(board.snapshots_refused.load(), 15U);
  EXPECT_NE(kept->lines[0].find("a damaged page"), std::string::npos);
  EXPECT_NE(kept->lines[0].find("etcdctl move-leader"), std::string::npos);
}

}  // namespace
}  // namespace etcd::node
