#include "member/start/join_plan.h"

#include <gtest/gtest.h>

namespace etcd::member {
namespace {

using node::Condition;
using node::MemberState;
using node::PeerProbe;
using policy::RepairKind;

// The member under test is "a", with the id 1. All three have started.
class JoinPlan : public ::testing::Test {
 protected:
  static cluster::Member started(std::uint64_t id, const std::string& name) {
    return {MemberId(id), name, {"http://" + name}, {"http://" + name + ":2379"}};
  }
  PeerProbe listing(const std::string& name) const {
    return {.url = "http://" + name,
            .has_answered = true,
            .cluster = ClusterId(7),
            .members = members_,
            .is_current = has_quorum_};
  }
  static PeerProbe empty(const std::string& name) {
    return {.url = "http://" + name,
            .has_answered = true,
            .state = MemberState{.condition = Condition::kEmpty}};
  }
  void lose_log(MemberId id) {
    facts_.note = {};
    facts_.note.cluster = ClusterId(7);
    facts_.note.member = id;
    facts_.note.begin(RepairKind::kNewMember, {}, 1);
  }
  std::vector<PeerProbe> both() const { return {listing("b"), listing("c")}; }
  Step plan(std::vector<PeerProbe> probes) const {
    probes.push_back(own_);
    return plan_join(facts_, probes);
  }
  template <typename Kind>
  bool plans(const std::vector<PeerProbe>& probes) const {
    return std::holds_alternative<Kind>(plan(probes));
  }

  std::vector<cluster::Member> members_ = {started(1, "a"), started(2, "b"), started(3, "c")};
  bool has_quorum_ = true;
  JoinFacts facts_{.peer_urls = {"http://a"},
                   .process = 5,
                   .founding = cluster::Bootstrap{ClusterId(7), MemberId(1), members_}};
  PeerProbe own_{.url = "http://a",
                 .has_answered = true,
                 .state = MemberState{.condition = Condition::kEmpty, .process = 5}};
  PeerProbe silent_c_{.url = "http://c"};
};

TEST_F(JoinPlan, RemovesTheOldIdThenAddsALearnerThenTakesItsId) {
  EXPECT_EQ(std::get<step::Remove>(plan(both())).id, MemberId(1));
  members_.erase(members_.begin());
  EXPECT_TRUE(plans<step::AddLearner>({listing("b")}));
  members_.push_back({.id = MemberId(9), .peer_urls = {"http://a"}, .is_learner = true});
  EXPECT_EQ(std::get<step::Join>(plan({listing("b")})).cluster.local_id, MemberId(9));
}

TEST_F(JoinPlan, RemovesOnlyASilentMemberAndOnlyBesideAQuorumOfOthers) {
  EXPECT_TRUE(plans<step::Wait>({listing("b"), silent_c_}));
  std::vector<PeerProbe> probes = both();
  probes[1].state = MemberState{.connected = {MemberId(2)}};
  EXPECT_TRUE(plans<step::Remove>(probes));
  probes[1].state->connected.emplace_back(1);
  EXPECT_TRUE(plans<step::Wait>(probes));
  probes[1].state = MemberState{.condition = Condition::kDiffers};
  ASSERT_TRUE(plans<step::Wait>(probes));
  EXPECT_TRUE(std::get<step::Wait>(plan(probes)).remedy.starts_with(probes[1].url));
}

TEST_F(JoinPlan, RemovesItsOldIdBesideAMemberThatIsAlone) {
  members_.pop_back();
  PeerProbe partner = listing("b");
  partner.state = MemberState{.has_witness = true};
  EXPECT_TRUE(plans<step::Wait>({partner}));
  partner.state->is_alone = true;
  EXPECT_TRUE(plans<step::Remove>({partner}));
}

TEST_F(JoinPlan, ObeysTheLowestLimitOfLearners) {
  members_.erase(members_.begin());
  members_[1].is_learner = true;
  facts_.max_learners = 2;
  std::vector<PeerProbe> probes = both();
  probes[1].state = MemberState{};
  EXPECT_TRUE(plans<step::AddLearner>(probes));
  probes[1].state->max_learners = 1;
  EXPECT_TRUE(plans<step::Wait>(probes));
}

TEST_F(JoinPlan, RefusesAClusterOtherThanTheOneThatItsFlagsDescribe) {
  members_.erase(members_.begin());
  facts_.token = "staging";
  facts_.founding = {ClusterId(8), MemberId(1), {started(1, "a"), started(4, "d")}};
  EXPECT_TRUE(plans<step::Refuse>(both()));
  facts_.founding->members.push_back(started(5, "b"));
  EXPECT_TRUE(plans<step::AddLearner>(both()));
  facts_.founding = {ClusterId(7), MemberId(1), {started(1, "a"), started(4, "d")}};
  EXPECT_TRUE(plans<step::AddLearner>(both()));
}

TEST_F(JoinPlan, JoinsWithOnlyItselfInTheInitialClusterUnlessTheTokenIsAnother) {
  members_.erase(members_.begin());
  members_[0].id = cluster::bootstrap({{"b", {"http://b"}}}, "production", "b")->local_id;
  facts_.founding = {ClusterId(8), MemberId(1), {started(1, "a")}};
  for (const char* const token : {"production", "etcd-cluster"}) {
    facts_.token = token;
    EXPECT_TRUE(plans<step::AddLearner>(both())) << token;
  }
  facts_.token = "staging";
  EXPECT_TRUE(plans<step::Refuse>(both()));
}

TEST_F(JoinPlan, NeverTakesAnUnpublishedIdThatItMayHaveUsed) {
  members_[0].client_urls.clear();
  EXPECT_TRUE(plans<step::Join>({listing("b")}));
  lose_log(MemberId(1));
  EXPECT_TRUE(plans<step::Remove>(both()));
  lose_log(MemberId(0));
  facts_.note.pending->is_id_unknown = true;
  EXPECT_TRUE(plans<step::Remove>(both()));
}

TEST_F(JoinPlan, TrustsAListWithoutAQuorumOnlyIfAllVotersConfirmIt) {
  has_quorum_ = false;
  const PeerProbe knows_better = listing("c");
  members_[0].client_urls.clear();
  EXPECT_TRUE(plans<step::Wait>({listing("b"), knows_better}));
  EXPECT_TRUE(plans<step::Wait>({listing("b"), silent_c_}));
  EXPECT_TRUE(plans<step::Join>({listing("b"), empty("c")}));
  lose_log(MemberId(1));
  EXPECT_TRUE(plans<step::Wait>({listing("b"), listing("c")}));
}

TEST_F(JoinPlan, FoundsOnlyIfAllOthersAreEmptyAndItHasNeverHadData) {
  EXPECT_TRUE(
      plans<step::Bootstrap>({empty("b"), empty("c"), {.url = "http://d", .is_refused = true}}));
  EXPECT_TRUE(plans<step::Wait>({empty("b"), empty("c"), {.url = "http://d"}}));
  silent_c_.is_refused = true;
  EXPECT_TRUE(plans<step::Wait>({empty("b"), silent_c_}));
  EXPECT_TRUE(
      plans<step::Wait>({empty("b"), empty("c"), {.url = "http://d", .has_answered = true}}));
  lose_log(MemberId(1));
  EXPECT_TRUE(plans<step::Wait>({empty("b"), empty("c")}));
}

TEST_F(JoinPlan, FoundsAloneOnlyIfNoOtherUrlMayHoldACluster) {
  facts_.founding->members.resize(1);
  EXPECT_TRUE(plans<step::Wait>({silent_c_}));
  silent_c_.is_refused = true;
  EXPECT_TRUE(plans<step::Bootstrap>({silent_c_}));
  PeerProbe load_balancer = own_;
  load_balancer.url = "http://all";
  EXPECT_TRUE(plans<step::Wait>({load_balancer}));
  facts_.founding.reset();
  EXPECT_TRUE(plans<step::Wait>({silent_c_}));
}

TEST_F(JoinPlan, WaitsUnlessItsUrlLeadsToThisProcess) {
  own_.state->process = 6;
  EXPECT_TRUE(plans<step::Wait>({listing("b")}));
  own_ = {.url = "http://a", .is_refused = true};
  EXPECT_TRUE(plans<step::Wait>({listing("b")}));
}

TEST_F(JoinPlan, RefusesToLeaveAQuorumThatStillListsIt) {
  lose_log(MemberId(1));
  facts_.note.pending->fault.finder = node::Finder::kRemoved;
  PeerProbe forced = listing("c");
  forced.members = {members_[2]};
  EXPECT_TRUE(plans<step::Refuse>({forced, listing("b")}));
  EXPECT_TRUE(plans<step::AddLearner>({forced}));
}

TEST_F(JoinPlan, LeavesOtherClustersAndOtherMembersAlone) {
  PeerProbe foreign = listing("c");
  foreign.cluster = ClusterId(8);
  EXPECT_TRUE(plans<step::Wait>({listing("b"), foreign}));
  lose_log(MemberId(1));
  EXPECT_TRUE(plans<step::Wait>({foreign}));
  EXPECT_TRUE(plans<step::Remove>({foreign, listing("b"), listing("c")}));
  lose_log(MemberId(3));  // The folder is a copy of that of "c".
  EXPECT_TRUE(plans<step::Refuse>({listing("b")}));
}

TEST_F(JoinPlan, EntersAnotherClusterWithConsentIfThatListsItsUrls) {
  lose_log(MemberId(1));
  facts_.note.cluster = ClusterId(8);
  EXPECT_TRUE(plans<step::Wait>(both()));
  facts_.note.pending->fault.finder = node::Finder::kConsent;
  EXPECT_TRUE(plans<step::Remove>(both()));
  members_.erase(members_.begin());
  EXPECT_TRUE(plans<step::Wait>(both()));
}

// The member was restored alone, and "b" was then recovered, which has removed the member's URLs.
TEST_F(JoinPlan, EntersAnotherClusterWithConsentIfThatConsistsOfItsPeers) {
  lose_log(MemberId(1));
  facts_.note.cluster = ClusterId(8);
  facts_.peers_in_files = {"http://b", "http://c"};
  members_ = {started(2, "b")};
  EXPECT_TRUE(plans<step::Wait>({listing("b")}));
  facts_.note.pending->fault.finder = node::Finder::kConsent;
  EXPECT_TRUE(plans<step::AddLearner>({listing("b")}));
  members_.push_back(started(4, "stranger"));
  EXPECT_TRUE(plans<step::Wait>({listing("b")}));
}

TEST_F(JoinPlan, PrefersItsOwnClusterToAnotherOneOfItsPeers) {
  lose_log(MemberId(1));
  facts_.note.pending->fault.finder = node::Finder::kConsent;
  facts_.peers_in_files = {"http://b", "http://c"};
  members_ = {started(2, "b")};
  PeerProbe foreign = listing("b");
  foreign.cluster = ClusterId(8);
  members_ = {started(3, "c")};
  const std::vector<PeerProbe> probes = {foreign, listing("c"), own_};
  const Step next = plan_join(facts_, probes);
  EXPECT_EQ(std::get<step::AddLearner>(next).via->url, "http://c");
}

TEST_F(JoinPlan, RespectsTheLimitOfLearnersTheVersionAndRepairNever) {
  facts_.may_replace = false;
  EXPECT_TRUE(plans<step::Refuse>({listing("b")}));
  members_[0] = {.id = MemberId(4), .peer_urls = {"http://d"}, .is_learner = true};
  EXPECT_TRUE(plans<step::Wait>({listing("b")}));
  facts_.max_learners = 2;
  PeerProbe list = listing("b");
  EXPECT_TRUE(plans<step::AddLearner>({list}));
  list.version = cluster::parse_version("3.9.0");
  EXPECT_TRUE(plans<step::Refuse>({list}));
}

TEST_F(JoinPlan, ExitsOnlyIfItsOwnUrlKeepsRefusingConnections) {
  own_ = {.url = "http://a", .is_refused = true};
  EXPECT_TRUE(plans<step::Wait>(both()));
  facts_.waited = std::chrono::minutes(1);
  EXPECT_NE(std::get<step::Refuse>(plan(both())).error.detail.find("/etc/hosts"),
            std::string::npos);
  facts_.has_reached_itself = true;  // A forwarder in front of the member is restarting.
  EXPECT_TRUE(plans<step::Wait>(both()));
  facts_.has_reached_itself = false;
  own_.is_refused = false;  // The DNS may not know a new pod yet.
  EXPECT_TRUE(plans<step::Wait>(both()));
}

TEST_F(JoinPlan, NamesTheRemedyForAMovedMemberAndForRepairNever) {
  facts_.may_replace = false;
  EXPECT_NE(std::get<step::Refuse>(plan(both())).error.detail.find("ETCD_REPAIR"),
            std::string::npos);
  has_quorum_ = false;
  EXPECT_NE(std::get<step::Wait>(plan({listing("moved")})).remedy.find("member update"),
            std::string::npos);
}

}  // namespace
}  // namespace etcd::member
