#include "policy/repair/comparison.h"

#include <gtest/gtest.h>

#include <chrono>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "apply/digest.h"
#include "node/testing/single_node.h"

namespace etcd::policy {
namespace {

// This is member 1 of three voters and a learner. Its digest at index 5 is 1.
class ComparisonTest : public ::testing::Test {
 protected:
  ComparisonTest() {
    for (std::uint64_t id = 1; id <= 4; ++id) {
      view_.members.push_back(
          {.id = MemberId(id), .peer_urls = {std::to_string(id)}, .is_learner = id == 4});
    }
    publish_view();
    board_.digests.add({LogIndex(5), 1});
    board_.integrity.on_fault([this](const node::Fault&) { ++faults_; });
  }

  void publish_view() { board_.cluster.store(std::make_shared<cluster::View>(view_), {}); }
  void pass(std::chrono::nanoseconds time) {
    worker_.step();
    clock_.now_ns += time.count();
    worker_.step();
    worker_.step();
  }
  // The voters that were asked answer with these digests.
  void answer(const std::vector<std::uint64_t>& digests) {
    ASSERT_EQ(asked_.size(), digests.size());
    for (std::size_t i = 0; i < digests.size(); ++i) {
      const node::MemberState state{.member = MemberId(std::stoull(asked_[i].first)),
                                    .digest_version = apply::kDigestVersion,
                                    .digests = {{LogIndex(5), digests[i]}}};
      asked_[i].second(node::PeerResponse{.status = 200, .body = node::member_state_json(state)});
    }
    asked_.clear();
    worker_.step();
  }
  bool has_metric(const std::string& line) {
    return registry_.text().find("\n" + line) != std::string::npos;
  }

  node::testing::ManualClock clock_;
  node::Wakeup wakeup_;
  node::Worker worker_{wakeup_, clock_};
  node::StoppableJobs jobs_{worker_};
  node::Board board_;
  cluster::View view_;
  base::Metrics registry_;
  std::vector<std::pair<std::string, std::function<void(Result<node::PeerResponse>)>>> asked_;
  int faults_ = 0;
  Comparison comparison_{
      {.cluster = ClusterId(9),
       .member = MemberId(1),
       .ask = [this](const node::PeerRequest& request,
                     auto done) { asked_.emplace_back(request.urls.front(), std::move(done)); },
       .jobs = jobs_,
       .board = board_,
       .integrity = board_.integrity,
       .metrics = node::make_metrics(registry_).comparison,
       .clock = clock_,
       .logger = base::null_logger()}};
};

TEST_F(ComparisonTest, ShowsEachVerdictAndReportsADifferenceOnce) {
  pass({});
  answer({2, 3});
  EXPECT_TRUE(has_metric("etcdpp_digest_disputed 1\n"));
  EXPECT_TRUE(has_metric("etcdpp_digest_agreed_time_seconds 0\n"));
  pass(Comparison::kInterval);
  answer({1, 3});
  EXPECT_TRUE(has_metric("etcdpp_digest_disputed 0\n"));
  EXPECT_TRUE(has_metric("etcdpp_digest_agreed_time_seconds 1.7"));
  EXPECT_EQ(faults_, 0);
  for (int round = 0; round < 2; ++round) {
    pass(Comparison::kInterval);
    answer({2, 2});
  }
  EXPECT_EQ(faults_, 1);
  EXPECT_TRUE(board_.integrity.is_fenced());
}

TEST_F(ComparisonTest, FencesTheMemberBeforeItServes) {
  pass({});
  asked_.clear();
  std::vector<bool> fenced;
  comparison_.begin_serving([&] { fenced.push_back(board_.integrity.is_fenced()); });
  pass(std::chrono::milliseconds(100));
  answer({2, 2});
  pass(std::chrono::seconds(1));
  EXPECT_EQ(fenced, std::vector{true});
  EXPECT_TRUE(asked_.empty());
}

TEST_F(ComparisonTest, ServesThoughAVoterIsSilentAndRetriesSoon) {
  pass({});
  asked_.clear();
  int served = 0;
  comparison_.begin_serving([&] { ++served; });
  pass(std::chrono::milliseconds(250));
  EXPECT_EQ(served, 1);
  answer({2, 3});
  pass(std::chrono::seconds(1));
  answer({2, 2});
  EXPECT_EQ(faults_, 1);
  EXPECT_EQ(served, 1);
}

TEST_F(ComparisonTest, DiscardsARoundInWhichTheVotersChanged) {
  pass({});
  view_.members.back().is_learner = false;
  publish_view();
  answer({2, 2});
  EXPECT_EQ(faults_, 0);
}

TEST_F(ComparisonTest, AsksNobodyUntilTheLogNamesTheMember) {
  view_.members.erase(view_.members.begin());
  publish_view();
  pass({});
  EXPECT_TRUE(asked_.empty());
}

TEST_F(ComparisonTest, LetsTheWorkerFinishOnceItIsStopped) {
  pass({});
  asked_.clear();
  jobs_.stop();
  worker_.finish();
  EXPECT_TRUE(asked_.empty());
}

}  // namespace
}  // namespace etcd::policy
