#include "archive/continuation.h"

#include <gtest/gtest.h>

#include "archive/testing/archived_replica.h"
#include "archive/testing/memory_store.h"

namespace etcd::archive {
namespace {

// The chain has a base and no log, and its writer is known to the member, but vouches for nothing.
class IdleChain : public ::testing::Test {
 protected:
  IdleChain() {
    member_.apply_random(rng_, 30);
    member_.flush();
    member_.writer().step();
    revision_ = member_.replica.machine().store().revision();
  }

  Base store_base(const std::optional<BaseHash>& hash) {
    return write_base(store_, {.chain = member_.writer().writing().value().chain,
                               .db = member_.read_db(),
                               .member = MemberId(1),
                               .hash = hash})
        .value();
  }
  Origin::Kind continuation() {
    const std::vector<Chain> catalog = read_catalog(store_.list("").value());
    KnownWriters writers(7, {}, LogIndex(), Term());
    writers.add({{.id = writer_of(catalog.at(0).id), .index = LogIndex(1)}});
    return find_continuation(store_, catalog, member_.read_db(), writers).value().origin.kind;
  }

  testing::TestClock clock_;
  testing::MemoryStore store_;
  testing::ArchivedReplica member_{store_, clock_, 1};
  base::Rng rng_{1};
  Revision revision_;
};

TEST_F(IdleChain, IsContinuedIfItsBaseHasTheMembersHash) {
  store_base(member_.hash(revision_));
  EXPECT_EQ(continuation(), Origin::Kind::kLog);
}

TEST_F(IdleChain, IsNotContinuedOnceACompactionHasRemovedTheProof) {
  store_base(member_.hash(revision_));
  member_.apply_random(rng_, 300);
  member_.flush();
  ASSERT_GT(member_.replica.machine().store().compact_revision(), revision_);
  EXPECT_EQ(continuation(), Origin::Kind::kNone);
}

TEST_F(IdleChain, IsNotContinuedWithoutThatProof) {
  BaseHash other = member_.hash(revision_).value();
  ++other.hash;
  store_base(other);
  EXPECT_EQ(continuation(), Origin::Kind::kNone);
  store_base(std::nullopt);
  EXPECT_EQ(continuation(), Origin::Kind::kNone);
  const Base base = store_base(member_.hash(revision_));
  store_.objects.at(base.folder + std::string(kBaseDescription)).content = "damaged";
  EXPECT_EQ(continuation(), Origin::Kind::kNone);
}

}  // namespace
}  // namespace etcd::archive
