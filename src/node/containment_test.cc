#include "node/containment.h"

#include <gtest/gtest.h>

#include "base/rng.h"
#include "mvcc/testing/store_rig.h"
#include "node/peers/hash_kv_page.h"

namespace etcd::node {
namespace {

using mvcc::testing::StoreRig;

Containment compare_rigs(StoreRig& earlier, StoreRig& later) {
  return compare_histories(earlier.store().state(), later.store().state());
}

// Equal generators make equal writes. Each rig compacts at times of its own.
void write_at_random(StoreRig& rig, base::Rng& writes, base::Rng& compactions, int count) {
  for (int i = 0; i < count; ++i) {
    const std::string key = "key" + std::to_string(writes.below(8));
    writes.one_in(4) ? rig.erase(key) : rig.put(key, std::to_string(writes.next()));
    if (!compactions.one_in(10)) continue;
    (void)rig.store().compact(rig.store().revision());
    rig.store().step_compaction(compactions.below(20));
  }
}

TEST(Containment, FindsNoContradictionWithinOneHistory) {
  for (std::uint64_t seed = 1; seed <= 200; ++seed) {
    base::Rng chance(seed << 32);
    const int shared = static_cast<int>(chance.below(30));
    StoreRig earlier;
    StoreRig later;
    base::Rng writes(seed);
    base::Rng same_writes(seed);
    write_at_random(earlier, writes, chance, shared);
    write_at_random(later, same_writes, chance, shared + static_cast<int>(chance.below(30)));
    later.flush();
    if (chance.one_in(2)) later.restart();
    const Containment found = compare_rigs(earlier, later);
    const bool is_compacted = later.store().compact_revision() > earlier.store().revision();
    EXPECT_TRUE(found == Containment::kProven || (is_compacted && found == Containment::kUnknown))
        << seed;
  }
}

class TwoHistories : public ::testing::Test {
 protected:
  TwoHistories() {
    for (StoreRig* const rig : {&own_, &other_}) rig->put("shared", "value");
    own_.put("key", "own");
  }

  StoreRig own_;
  StoreRig other_;
};

TEST_F(TwoHistories, ContradictByALowerRevision) {
  EXPECT_EQ(compare_rigs(own_, other_), Containment::kRefuted);
}

TEST_F(TwoHistories, ContradictByAValueThatWasOverwrittenSince) {
  other_.put("key", "other");
  other_.put("key", "own");
  EXPECT_EQ(compare_rigs(own_, other_), Containment::kRefuted);
}

TEST_F(TwoHistories, ContradictByAMissingKey) {
  other_.erase("shared");
  EXPECT_EQ(compare_rigs(own_, other_), Containment::kRefuted);
}

TEST_F(TwoHistories, ContradictByAKeyThatHasOutlivedACompaction) {
  other_.put("another", "value");
  ASSERT_TRUE(other_.store().compact(other_.put("later", "value")));
  EXPECT_EQ(compare_rigs(own_, other_), Containment::kRefuted);
}

TEST_F(TwoHistories, CannotBeComparedOnceTheDifferenceIsCompacted) {
  other_.put("key", "other");
  other_.erase("key");
  ASSERT_TRUE(other_.store().compact(other_.put("later", "value")));
  EXPECT_EQ(compare_rigs(own_, other_), Containment::kUnknown);
  ASSERT_TRUE(other_.store().compact(other_.put("shared", "changed")));
  EXPECT_EQ(compare_rigs(own_, other_), Containment::kUnknown);
}

TEST_F(TwoHistories, AreOneIfEachRecordHasOutlivedTheCompaction) {
  other_.put("key", "own");
  ASSERT_TRUE(other_.store().compact(other_.put("later", "value")));
  EXPECT_EQ(compare_rigs(own_, other_), Containment::kProven);
}

Containment containment_with(const Result<PeerResponse>& response) {
  Containment found = Containment::kUnknown;
  ask_containment([&](const PeerRequest&, const auto& done) { done(response); }, "http://a",
                  {.hash = 5,
                   .compact_revision = Revision(2),
                   .hash_revision = Revision(9),
                   .current_revision = Revision(9)},
                  [&](Containment answer) { found = answer; });
  return found;
}

TEST(Containment, TrustsOnlyAHashWithTheSameCompactRevision) {
  const auto answer = [](int status, const char* body) {
    return containment_with(PeerResponse{.status = status, .body = body});
  };
  EXPECT_EQ(answer(200, R"({"hash":5,"compact_revision":2})"), Containment::kProven);
  EXPECT_EQ(answer(200, R"({"hash":6,"compact_revision":2})"), Containment::kRefuted);
  EXPECT_EQ(answer(200, R"({"hash":5,"compact_revision":3})"), Containment::kUnknown);
  EXPECT_EQ(answer(200, R"({"hash":5,"compact_revision":-1})"), Containment::kRefuted);
  EXPECT_EQ(answer(200, R"({"hash":5,"compact_revision":1})"), Containment::kUnknown);
  EXPECT_EQ(answer(400, "mvcc: required revision is a future revision"), Containment::kRefuted);
  EXPECT_EQ(answer(400, "mvcc: required revision has been compacted"), Containment::kUnknown);
  EXPECT_EQ(containment_with(fail(Errc::kTimeout)), Containment::kUnknown);
}

TEST(Containment, AsksForAComputedHashIfNothingFollowsTheCompaction) {
  const auto ask = [](const PeerRequest& request, const auto& done) {
    const bool is_computed = HashKvRequest::read(request.body).value().is_computed;
    done(PeerResponse{.status = 200,
                      .body = is_computed ? R"({"hash":5,"compact_revision":9})"
                                          : R"({"hash":4,"compact_revision":8})"});
  };
  Containment found = Containment::kUnknown;
  ask_containment(ask, "http://a",
                  {.hash = 5,
                   .compact_revision = Revision(9),
                   .hash_revision = Revision(9),
                   .current_revision = Revision(9)},
                  [&](Containment answer) { found = answer; });
  EXPECT_EQ(found, Containment::kProven);
}

}  // namespace
}  // namespace etcd::node
