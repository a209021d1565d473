#include "bolt/commit_group.h"

#include <gtest/gtest.h>

#include "base/testing/crash_fs.h"
#include "bolt/testing/model_bucket.h"

namespace etcd::bolt {
namespace {

const Options kGroupOptions{.page_size = 1024, .map_bytes = 64 << 20, .growth_bytes = 16 << 10};

struct GroupStory {
  ModelBucket finished;
  ModelBucket next;
  std::uint64_t finished_txid = 1;
  bool is_finishing = false;

  Status run(base::CrashFs& disk) {
    TRY_ASSIGN(const auto db, Db::open(disk, "/db", kGroupOptions));
    base::Rng rng(7);
    for (const int commits : {1, 4, 0, 3, 2}) {
      begin_commit_group(*db);
      for (int i = 0; i < commits; ++i) {
        TRY_ASSIGN(WriteTx tx, db->begin_write());
        for (int changes = 0; changes < 30; ++changes) change_at_random(rng, tx, next);
        TRY(tx.commit());
      }
      is_finishing = true;
      TRY(finish_commit_group(*db));
      is_finishing = false;
      const std::uint64_t txid = db->begin_read().txid();
      EXPECT_EQ(txid % 2 == finished_txid % 2, commits == 0) << "the meta pages take turns";
      finished = next;
      finished_txid = txid;
    }
    return {};
  }
};

TEST(CommitGroup, LeavesAllCommitsOrNoneAfterAPowerCutAtAnyCall) {
  base::Rng rng(1);
  for (const base::CrashPolicy& policy :
       {base::lose_all(), base::keep_all(), base::survive_at_random(rng)}) {
    bool has_ended = false;
    for (std::uint64_t call = 1; !has_ended; ++call) {
      SCOPED_TRACE(call);
      ASSERT_LT(call, 1000u);
      base::CrashFs disk;
      disk.lose_power_at(call);
      GroupStory story;
      has_ended = story.run(disk).has_value();
      disk.crash(policy);
      const auto db = Db::open(disk, "/db", kGroupOptions).value();
      expect_sound(*db);
      const bool has_next = story.is_finishing && db->begin_read().txid() > story.finished_txid;
      expect_equal(db->begin_read().root(), has_next ? story.next : story.finished);
    }
  }
}

}  // namespace
}  // namespace etcd::bolt
