#include "api/peers/peer_pages.h"

#include <gtest/gtest.h>

#include "api/testing/api_rig.h"
#include "rpc/http_client.h"

namespace etcd::api {
namespace {

// The peer port, on a loop of its own that the test turns by hand.
class PeerPagesTest : public ::testing::Test {
 protected:
  node::PeerResponse ask(const std::string& method, const std::string& target,
                         std::string body = {}) {
    node::PeerResponse answer;
    bool has_ended = false;
    rpc::ClientEvents events;
    events.on_head = [&](int status, const rpc::Metadata&) { answer.status = status; };
    events.on_body = [&](const std::string& bytes) { answer.body += bytes; };
    events.on_end = [&](const Status&) { has_ended = true; };
    rpc::ClientRequest request{.method = method, .target = target, .host = address_};
    request.body = base::Rope(std::move(body));
    const rpc::HttpClientCall call(loop_, std::vector{*rpc::numeric_address(address_)}, std::move(request), {}, std::move(events));
    for (int i = 0; i < 1000 && !has_ended; ++i) {
      loop_.run_once(5);
      rig_.run_pass();
    }
    return answer;
  }

  testing::ApiRig rig_;
  rpc::Loop loop_{rig_.clock};
  rpc::ServiceTable services_;
  rpc::Server server_{rpc::Options(), services_, rig_.api().peer_handler(loop_), std::vector<rpc::Loop*>{&loop_}, base::null_logger()};
  std::string address_ = *server_.listen("127.0.0.1:0");
};

// Go's members end over a list that does not fit, when they want to join.
TEST_F(PeerPagesTest, WhoIsNotInItsOwnListOfMembersYetGivesNone) {
  const std::vector<cluster::Member> whole = rig_.node.cluster_state.members;
  rig_.node.cluster_state.members = {{.id = MemberId(0xb2), .name = "m2", .peer_urls = {"http://p:2"}}};
  const node::PeerResponse joining = ask("GET", "/members");
  EXPECT_EQ(joining.status, 503);
  EXPECT_FALSE(cluster::parse_member_list(joining.body)) << joining.body;
  rig_.node.cluster_state.members = whole;
  const node::PeerResponse joined = ask("GET", "/members");
  EXPECT_EQ(joined.status, 200);
  EXPECT_EQ(joined.body, cluster::member_list_json(whole) + "\n");
}

TEST_F(PeerPagesTest, ComputesAHashOnlyOnRequest) {
  EXPECT_EQ(ask("GET", "/members/hashkv", R"({"revision":7})").status, 200);
  EXPECT_EQ(rig_.node.computed_hashes, 0);
  EXPECT_EQ(ask("GET", "/members/hashkv", R"({"revision":7,"computed":true})").status, 200);
  EXPECT_EQ(rig_.node.computed_hashes, 1);
}

TEST_F(PeerPagesTest, WhyAPromotionFailsIsSaidInTheTextsThatGosMembersLookFor) {
  const auto promote = [&](Errc why) {
    rig_.node.learner_answer = fail(why);
    const node::PeerResponse answer = ask("POST", "/members/promote/178");
    return std::to_string(answer.status) + " " + answer.body;
  };
  EXPECT_EQ(promote(Errc::kMemberNotLearner), "412 membership: can only promote a learner member\n");
  EXPECT_EQ(promote(Errc::kLearnerNotReady), "412 etcdserver: can only promote a learner member which is in sync with leader\n");
  EXPECT_EQ(promote(Errc::kMemberNotFound), "404 membership: ID not found\n");
}

TEST_F(PeerPagesTest, AHashIsGivenUpWhenTheOtherMemberNoLongerWaits) {
  EXPECT_EQ(ask("GET", "/members/hashkv", R"({"revision":1})").status, 200);
  EXPECT_EQ(rig_.node.hash_deadline_ns,
            rig_.clock.monotonic_ns() + Options().request_timeout_ns);
}

}  // namespace
}  // namespace etcd::api
