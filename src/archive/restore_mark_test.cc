#include "archive/restore_mark.h"

#include <gtest/gtest.h>

#include <memory>

#include "archive/succession.h"

namespace etcd::archive {
namespace {

class RestoreMark : public ::testing::Test {
 protected:
  // Adds a history that replaces the earlier ones. Retention has left only its last state.
  HistoryPtr restore(std::string_view request, std::int64_t first, std::int64_t last) {
    History history;
    history.cluster = id_of_restored_cluster(request, Revision(first));
    history.history = std::uint64_t{mark_of_cluster(ClusterId(1))} << 32;
    history.bases = {
        {.index = LogIndex(9), .revision = Revision(last), .time_ms = last, .is_complete = true}};
    return all_.emplace_back(std::make_shared<History>(history));
  }

  std::vector<HistoryPtr> all_;
};

// Archives outlive releases, so the ids must not change.
TEST_F(RestoreMark, DerivesTheSameIdAsEarlierReleases) {
  EXPECT_EQ(id_of_restored_cluster("abc", Revision(0)), ClusterId(0xba7816bf'7b1dcdaf));
}

TEST_F(RestoreMark, FindsOnlyTheWritesAfterTheSameRequest) {
  const HistoryPtr written = restore("a", 1000, 1001);
  EXPECT_EQ(find_later_writes("a", all_), written);
  EXPECT_EQ(find_later_writes("b", all_), nullptr);
}

TEST_F(RestoreMark, AllowsARequestAgainUntilSomethingFollowsIt) {
  restore("a", 1000, 1000);
  restore("a", 2000, 2000);
  EXPECT_EQ(find_later_writes("a", all_), nullptr);
  const HistoryPtr successor = restore("b", 3000, 3005);
  EXPECT_EQ(find_later_writes("a", all_), successor);
}

}  // namespace
}  // namespace etcd::archive
