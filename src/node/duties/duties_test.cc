#include "node/duties/duties.h"

#include <gtest/gtest.h>

#include <memory>
#include <utility>
#include <vector>

#include "apply/bootstrap.h"
#include "apply/request.h"
#include "apply/testing/replica.h"
#include "base/testing/kept_lines.h"

namespace etcd::node {
namespace {

struct KeptProposals : Proposer {
  explicit KeptProposals(std::vector<Proposal>& kept) : all(kept) {}
  void propose(Proposal proposal) override { all.push_back(std::move(proposal)); }
  void submit() override {}
  std::vector<Proposal>& all;
};

// The snapshot may cover the first proposal, which then has no answer before its timeout.
TEST(Duties, PublishesTheMemberAgainAfterALeadersSnapshot) {
  apply::testing::Replica state;
  const cluster::Member self{.id = MemberId(1), .name = "a", .peer_urls = {"http://a"}};
  for (const raft::Entry& entry : apply::bootstrap_entries({self})) {
    ASSERT_TRUE(state.apply(entry));
  }
  Board board;
  board.leader = 2;
  std::vector<Proposal> proposals;
  int published = 0;
  Duties::Options options;
  options.member = self.id;
  Duties duties(
      options, std::make_unique<KeptProposals>(proposals), [&] { ++published; }, board,
      base::null_logger());
  duties.step(state.machine(), 1);
  duties.step(state.machine(), 2);
  ASSERT_EQ(proposals.size(), 1U);
  duties.on_snapshot();
  duties.step(state.machine(), 3);
  ASSERT_EQ(proposals.size(), 2U);
  proposals[1].done(base::Rope());
  proposals[0].done(fail(Errc::kTimeout));
  EXPECT_EQ(published, 1);
  duties.on_snapshot();
  duties.step(state.machine(), 4);
  EXPECT_EQ(proposals.size(), 2U);
}

// The members' programs are two versions above the target: an operator has requested the second
// step of the downgrade before the first one was done.
TEST(Duties, LogsWhyADowngradeDoesNotGoOn) {
  apply::testing::Replica state;
  const cluster::Member self{.id = MemberId(1), .name = "a", .peer_urls = {"http://a"}};
  for (const raft::Entry& entry : apply::bootstrap_entries({self})) {
    ASSERT_TRUE(state.apply(entry));
  }
  ASSERT_TRUE(state.request(apply::RequestKind::kClusterVersionSet,
                            apply::encode_cluster_version_set("3.6.0")));
  ASSERT_TRUE(state.request(apply::RequestKind::kDowngradeInfoSet,
                            apply::encode_downgrade_info_set(true, "3.5.0")));
  Board board;
  board.is_leader = true;
  std::vector<Proposal> proposals;
  base::KeptLog log;
  Duties duties(
      {}, std::make_unique<KeptProposals>(proposals), [] {}, board, log.logger);
  duties.step(state.machine(), 1);
  EXPECT_TRUE(log.has("Cannot downgrade from minimal-server-version to downgrade-target"));
  EXPECT_TRUE(proposals.empty());
}

TEST(Duties, EndsNoDowngradeWithoutACheckTime) {
  apply::testing::Replica state;
  const cluster::Member self{.id = MemberId(1), .name = "a", .peer_urls = {"http://a"}};
  const cluster::Member other{.id = MemberId(2), .name = "b", .peer_urls = {"http://b"}};
  for (const raft::Entry& entry : apply::bootstrap_entries({self, other})) {
    ASSERT_TRUE(state.apply(entry));
  }
  ASSERT_TRUE(state.request(apply::RequestKind::kClusterVersionSet,
                            apply::encode_cluster_version_set("3.6.0")));
  ASSERT_TRUE(state.request(apply::RequestKind::kDowngradeInfoSet,
                            apply::encode_downgrade_info_set(true, "3.6.0")));
  Board board;
  board.is_leader = true;
  std::vector<Proposal> proposals;
  std::vector<VersionsTold> questions;
  Duties::Options options;
  options.downgrade_check_ns = 0;
  options.ask_versions = [&](VersionsTold told) { questions.push_back(std::move(told)); };
  Duties duties(
      options, std::make_unique<KeptProposals>(proposals), [] {}, board, base::null_logger());
  for (const std::int64_t now_ns : {1, 2}) duties.step(state.machine(), now_ns);
  ASSERT_EQ(questions.size(), 1U) << "the members are not asked without a pause";
  constexpr cluster::Version kOld{.major = 3, .minor = 6, .patch = 17};
  questions.front()(cluster::VersionSpan{kOld, kOld});
  EXPECT_TRUE(proposals.empty());
}

}  // namespace
}  // namespace etcd::node
