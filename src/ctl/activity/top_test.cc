// `etcdctl top`, with members whose status the tests provide.
#include <gtest/gtest.h>

#include <algorithm>
#include <list>
#include <utility>

#include "ctl/commands.h"
#include "ctl/testing/commands_fixture.h"
#include "reach/cluster.h"

namespace etcd::ctl {
namespace {

class TopTest : public testing::CommandsTest {
 protected:
  // Starts a member that has applied `entries`, and returns its address. The first one leads.
  std::string add_member(const std::string& name, std::uint64_t entries) {
    client::StatusResponse status;
    status.header.member_id = list_.members.size() + 1;
    status.leader = 1;
    status.version = "3.7.5";
    status.raftIndex = status.raftAppliedIndex = entries;
    client::testing::FakeEtcd& server = servers_.emplace_back(session_.loop());
    server.on<client::StatusRequest>(
        [status, name](const client::StatusRequest& request, const rpc::Metadata&) mutable {
          if (request.wants_etcdpp_version && name != "go") status.etcdpp_version = "1.2.3";
          return client::testing::answer_with(status);
        });
    server.on<client::MemberListRequest>(
        [this](const client::MemberListRequest&, const rpc::Metadata&) {
          return client::testing::answer_with(list_);
        });
    server.on<client::AuthenticateRequest>([](const auto&, const rpc::Metadata&) {
      return client::testing::answer_with(client::AuthenticateResponse{{}, "token"});
    });
    std::string address = server.start();
    list_.members.push_back({status.header.member_id, name, {}, {address}});
    if (list_.members.size() == 1) options_.endpoints = {address};
    return address;
  }

  bool shows(std::string_view text) const { return output_.find(text) != std::string::npos; }

  client::MemberListResponse list_;
  std::list<client::testing::FakeEtcd> servers_;
};

TEST_F(TopTest, ShowsMembersByNameWithTheirLagAndServer) {
  add_member("ours", 1000);
  add_member("go", 900);
  EXPECT_EQ(run(top_command(session_), {"--count=1"}), 0) << output_;
  EXPECT_TRUE(shows("\tgo\trole=follower\trevisions=0\tentries=0\tbehind=100\t")) << output_;
  EXPECT_TRUE(shows("\tours\trole=leader\trevisions=0\tentries=0\tbehind=0\t")) << output_;
  EXPECT_TRUE(shows("\tserver=etcd 3.7.5\n")) << output_;
  EXPECT_TRUE(output_.ends_with("\tserver=etcd++ 1.2.3\n")) << output_;
}

TEST_F(TopTest, FindsAMemberBehindAPortForward) {
  add_member("a", 1);
  list_.members[0].clientURLs = {"127.0.0.1:1"};
  EXPECT_EQ(run(top_command(session_), {"--count=1", "--interval=1h"}), 0) << output_;
  EXPECT_TRUE(shows("\ta\trole=leader\t")) << output_;
}

TEST_F(TopTest, LikeTheDoctorLogsInNowhereElseIfTheUsersEndpointAnswers) {
  int logins = 0;
  etcd_.on<client::AuthenticateRequest>([&](const auto&, const rpc::Metadata&) {
    ++logins;
    return client::testing::answer_with(client::AuthenticateResponse{});
  });
  add_member("a", 1);
  list_.members[0].clientURLs = {etcd_.start()};
  options_.user = "root:secret";
  EXPECT_EQ(run(top_command(session_), {"--count=1", "--interval=1h"}), 0) << output_;
  session_.loop().run_for(std::chrono::milliseconds(50));
  EXPECT_EQ(std::exchange(logins, 0), 0);
  run(doctor_command(session_), {"--interval=1s"});
  EXPECT_TRUE(shows("checks passed")) << output_;
  EXPECT_EQ(logins, 0);
}

TEST_F(TopTest, PrefersAnAdvertisedUrlToWhatMayBeALoadBalancer) {
  const std::string own = add_member("a", 1);
  add_member("b", 1);
  etcd_.on<client::StatusRequest>([](const auto&, const rpc::Metadata&) {
    client::StatusResponse status;
    status.header.member_id = 1;
    return client::testing::answer_with(status);
  });
  etcd_.on<client::MemberListRequest>(
      [this](const auto&, const auto&) { return client::testing::answer_with(list_); });
  options_.endpoints = {etcd_.start()};
  reach::Cluster cluster(session_);
  ASSERT_TRUE(session_.begin({}) && cluster.list_members());
  EXPECT_EQ(cluster.sample(std::chrono::seconds(30)).at(0).endpoint, own);
}

TEST_F(TopTest, DoesNotTakeOneMemberForAnother) {
  const std::string first = add_member("a", 1);
  add_member("b", 1);
  list_.members[1].clientURLs = {first};
  EXPECT_EQ(run(top_command(session_), {"--count=1"}), 0) << output_;
  EXPECT_TRUE(shows("\tb\trole=down\t")) << output_;
  EXPECT_TRUE(
      output_.ends_with("\talarms=\tserver=-\terror=another member answers at " + first + "\n"))
      << output_;
}

TEST_F(TopTest, PrintsALineOfJsonForEachUpdate) {
  add_member("a", 1);
  options_.write_out = "json";
  EXPECT_EQ(run(top_command(session_), {"--count=2", "--interval=500ms"}), 0) << output_;
  EXPECT_EQ(std::ranges::count(output_, '\n'), 2);
  EXPECT_TRUE(shows(R"("members":[{"name":"a","id":"1","role":"leader","server":"etcd++ 1.2.3",)"
                    R"("revisions_per_second":0,"entries_per_second":0,"entries_behind":0,)"))
      << output_;
  options_.write_out = "fields";
  EXPECT_EQ(run(top_command(session_), {"--count=1"}), cli::kExitBadFeature);
}

}  // namespace
}  // namespace etcd::ctl
