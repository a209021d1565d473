#include "member/start/first_join.h"

#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "member/testing/scripted_host.h"

namespace etcd::member {
namespace {

// The member "new" joins the member "old", which may hear late that it was added.
class Joining : public ::testing::Test {
 protected:
  Joining() {
    host_.intent.is_new = false;
    host_.intent.node.start.name = "new";
    initial_ = {{"new", {"http://10.0.0.2:1"}}, {"old", {"http://10.0.0.1:1"}}};
    host_.answer = [this](const node::PeerRequest& request) { return answer(request); };
  }

  Result<node::PeerResponse> answer(const node::PeerRequest& request) {
    if (request.urls.front() == "http://10.0.0.3:1") return fail(Errc::kRefused);
    if (request.target == "/version" && failed_versions_-- > 0) return node::PeerResponse{503};
    if (request.target == "/version")
      return node::PeerResponse{200, R"({"etcdcluster":")" + version_ + "\"}"};
    if (request.target == "/downgrade/enabled") {
      ++downgrade_questions_;
      return node::PeerResponse{200, is_downgrading_ ? "true" : "false"};
    }
    if (failed_lists_-- > 0) return node::PeerResponse{503};
    std::vector<cluster::Member> members = members_;
    if (++lists_ > old_lists_) members.push_back(added_);
    return node::PeerResponse{200, cluster::member_list_json(members), ClusterId(0xc1)};
  }

  Status start() {
    base::CrashFs disk;
    host_.intent.node.start.initial_cluster = initial_;
    return host_.start(disk);
  }

  void expect_join() {
    const Status started = start();
    ASSERT_TRUE(started) << describe(started.error());
    EXPECT_EQ(host_.ids, (wal::Metadata{MemberId(2), ClusterId(0xc1)}));
    EXPECT_EQ(host_.standbys, 0);
  }

  testing::ScriptedHost host_;
  std::vector<cluster::InitialMember> initial_;
  std::vector<cluster::Member> members_ = {{MemberId(1), "old", {"http://10.0.0.1:1"}}};
  cluster::Member added_ = {.id = MemberId(2), .peer_urls = {"http://10.0.0.2:1"}};
  std::string version_ = "3.7.0";
  bool is_downgrading_ = false;
  int old_lists_ = 0;
  int failed_lists_ = 0;
  int failed_versions_ = 0;
  int lists_ = 0;
  int downgrade_questions_ = 0;
};

TEST_F(Joining, WhoIsAskedMayHearLateOfTheAddition) {
  old_lists_ = 2;
  expect_join();
  EXPECT_EQ(lists_, 3);
}

TEST_F(Joining, WaitsForAMemberThatIsOnItsWayUp) {
  failed_lists_ = 10;
  expect_join();
  failed_lists_ = 1'000;
  EXPECT_TRUE(start().error().detail.starts_with("cannot fetch cluster info from peer urls"));
}

TEST_F(Joining, WaitsForAMemberThatIsRestartedBetweenTwoQuestions) {
  failed_versions_ = 1;
  expect_join();
  failed_versions_ = 1'000;
  EXPECT_EQ(start().error().detail, "incompatible with current running cluster");
}

TEST_F(Joining, AsksNothingThatMayNeedTheQuorumOfTheNewMember) {
  for (const char* const version : {"3.7.0", "3.6.0"}) {
    version_ = version;
    expect_join();
    EXPECT_EQ(downgrade_questions_, 0) << version;
  }
}

TEST_F(Joining, RefusesAClusterThatIsBeingDowngraded) {
  members_.push_back({MemberId(3), "silent", {"http://10.0.0.3:1"}});
  initial_.push_back({"silent", {"http://10.0.0.3:1"}});
  version_ = "3.6.0";
  expect_join();
  is_downgrading_ = true;
  EXPECT_NE(start().error().detail.find("etcdctl downgrade cancel"), std::string::npos);
}

TEST_F(Joining, AHostMayBeNamedWhereTheClusterKnowsItsAddress) {
  initial_.front().peer_urls = {"http://named:1"};
  host_.resolve = [&](const auto& urls, bool) {
    return urls == initial_.front().peer_urls ? added_.peer_urls : urls;
  };
  expect_join();
  EXPECT_EQ(host_.joined->local().peer_urls, initial_.front().peer_urls);
  EXPECT_EQ(lists_, 1);
}

TEST_F(Joining, AHostMayComeIntoTheDnsLate) {
  initial_.front().peer_urls = {"http://late:1"};
  host_.resolve = [&](const auto& urls, bool waits_for_dns) {
    return waits_for_dns && urls == initial_.front().peer_urls ? added_.peer_urls : urls;
  };
  expect_join();
}

TEST_F(Joining, WhoWasNeverAddedIsTold) {
  old_lists_ = 1'000;
  EXPECT_EQ(start().error().detail, "error validating peerURLs: member count is unequal");
}

TEST_F(Joining, RefusesAnEmptyDiskUnderTheIdOfAFounderThatHasRun) {
  host_.intent.is_new = true;
  added_.id = cluster::bootstrap(initial_, "", "new")->local_id;
  EXPECT_TRUE(start());
  added_.client_urls = {"http://client"};
  EXPECT_EQ(start().error().detail,
            "member " + cluster::to_hex(added_.id) + " has already been bootstrapped");
}

TEST_F(Joining, BootstrapsWithAWitnessOnlyAfterAnAnswer) {
  host_.intent.is_new = host_.intent.node.has_witness = true;
  EXPECT_TRUE(start()) << "the other founder has bootstrapped first";
  node::MemberState other{.condition = node::Condition::kEmpty};
  host_.answer = [&](const auto&) { return node::PeerResponse{200, member_state_json(other)}; };
  EXPECT_TRUE(start());
  other.condition = node::Condition::kRepairing;
  EXPECT_FALSE(start());
  host_.answer = [](const auto&) { return fail(Errc::kRefused); };
  EXPECT_FALSE(start());
  initial_.pop_back();
  EXPECT_TRUE(start()) << "there is no other founder";
}

TEST_F(Joining, AsksNobodyOnceItHasAWal) {
  base::CrashFs disk;
  host_.intent.node.start.initial_cluster = initial_;
  ASSERT_TRUE(host_.start(disk));
  ASSERT_TRUE(host_.start(disk));
  EXPECT_EQ(lists_, 1);
}

}  // namespace
}  // namespace etcd::member
