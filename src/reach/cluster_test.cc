#include "reach/cluster.h"

#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "client/health_check.h"
#include "client/testing/fake_etcd.h"
#include "reach/pages.h"

namespace etcd::reach {
namespace {

using client::testing::answer_with;
using client::testing::refuse;
using Tokens = std::vector<std::string>;

constexpr std::chrono::seconds kTestTimeout{30};

// One member, whose pages need the token of the last login.
class ClusterTest : public ::testing::Test {
 protected:
  ClusterTest() {
    etcd_.on<client::AuthenticateRequest>([this](const auto&, const auto&) {
      if (!login_error_.empty()) return refuse(rpc::GrpcCode::kFailedPrecondition, login_error_);
      valid_token_ = "t" + std::to_string(++logins_);
      return answer_with(client::AuthenticateResponse{{}, valid_token_});
    });
    etcd_.on<client::StatusRequest>([](const auto&, const auto&) {
      client::StatusResponse status;
      status.header.member_id = 1;
      status.etcdpp_version = "1.2.3";
      return answer_with(status);
    });
    etcd_.on<client::MemberListRequest>([this](const auto&, const auto&) {
      client::MemberListResponse list;
      list.members.push_back({1, "a", {}, flags_.endpoints});
      return answer_with(list);
    });
    etcd_.on_page([this](const rpc::HttpRequest& request) {
      tokens_.push_back(request.header("authorization"));
      if (request.path != "/open" && tokens_.back() != valid_token_)
        return rpc::plain_error(403, "etcdserver: invalid auth token");
      if (request.path == "/root") return rpc::plain_error(403, "etcdserver: permission denied");
      return rpc::HttpResponse{.body = base::Rope(std::string("page"))};
    });
    flags_.endpoints = {etcd_.start()};
    EXPECT_TRUE(connector_.prepare() && cluster_.list_members());
    logins_ = 0;
  }

  std::string read(const std::string& target) {
    const MemberPage page = cluster_.read_pages(target, kTestTimeout).at(0);
    return page.body + page.error;
  }
  std::string read_public(const std::string& target) {
    const auto body =
        body_of(get_page(connector_, flags_.endpoints[0], {.target = target, .is_public = true}));
    return body ? *body : body.error().detail;
  }

  Flags flags_{.user = "ann:secret"};
  Connector connector_{flags_};
  client::testing::FakeEtcd etcd_{connector_.loop()};
  Cluster cluster_{connector_};
  int logins_ = 0;
  std::string valid_token_, login_error_;
  Tokens tokens_;
};

TEST_F(ClusterTest, SharesOneLoginBetweenTheStatusAndThePages) {
  for (int round = 0; round < 2; ++round) {
    cluster_.sample(kTestTimeout);
    EXPECT_EQ(read("/debug"), "page");
  }
  EXPECT_EQ(tokens_, (Tokens{"t1", "t1"}));
}

TEST_F(ClusterTest, RenewsAnExpiredToken) {
  cluster_.sample(kTestTimeout);
  valid_token_ = "other";
  EXPECT_EQ(read("/debug"), "page");
  EXPECT_EQ(tokens_, (Tokens{"t1", "t2"}));
  valid_token_ = "other";
  login_error_ = "the user is gone";
  EXPECT_EQ(read("/debug"), "rpc error: code = FailedPrecondition desc = the user is gone");
}

TEST_F(ClusterTest, DoesNotLogInAgainForAUserWithoutThePermission) {
  cluster_.sample(kTestTimeout);
  EXPECT_EQ(read("/root"), "etcdserver: permission denied; this needs the role root");
  EXPECT_EQ(logins_, 1);
}

TEST_F(ClusterTest, LogsInForAPublicPageOnlyIfTheServerRefusesIt) {
  valid_token_ = "other";
  EXPECT_EQ(read_public("/open"), "page");
  EXPECT_EQ(logins_, 0);
  EXPECT_EQ(read_public("/metrics"), "page");
  EXPECT_EQ(tokens_, (Tokens{"", "", "t1"}));
}

TEST_F(ClusterTest, GetsTheStatusOfALearnerThatLetsNobodyLogIn) {
  login_error_ = client::kNotForLearner;
  EXPECT_TRUE(cluster_.sample(kTestTimeout).at(0).status);
}

}  // namespace
}  // namespace etcd::reach
