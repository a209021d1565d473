#include "policy/membership/removal.h"

#include <gtest/gtest.h>

#include "policy/testing/scripted_member.h"
#include "policy/witness/note.h"

namespace etcd::policy {
namespace {

cluster::Member voter_at(std::uint64_t id, std::uint64_t host) {
  return {.id = MemberId(id), .peer_urls = {"http://" + std::to_string(host)}};
}

std::vector<cluster::Member> voters_up_to(std::uint64_t count) {
  std::vector<cluster::Member> members;
  for (std::uint64_t id = 1; id <= count; ++id) members.push_back(voter_at(id, id));
  return members;
}

node::PeerProbe current_list(std::vector<cluster::Member> members) {
  return {.url = members.front().peer_urls.front(),
          .has_answered = true,
          .cluster = ClusterId(7),
          .members = std::move(members),
          .is_current = true};
}

// The member under test is the last one.
RemovalFacts last_of(std::uint64_t count) {
  return {.cluster = ClusterId(7), .self = MemberId(count), .members = voters_up_to(count)};
}

TEST(Removal, BelievesOnlyAListWithAMajorityOfTheOldVoters) {
  EXPECT_TRUE(find_remover(last_of(3), {current_list(voters_up_to(2))}));
  EXPECT_FALSE(find_remover(last_of(3), {current_list(voters_up_to(1))}));
  EXPECT_TRUE(find_remover(last_of(5), {current_list(voters_up_to(3))}));
  EXPECT_FALSE(find_remover(last_of(5), {current_list(voters_up_to(2))}));
}

TEST(Removal, CountsAVoterThatHasReturnedUnderANewId) {
  EXPECT_TRUE(find_remover(last_of(3), {current_list({voter_at(1, 1), voter_at(9, 2)})}));
  EXPECT_FALSE(find_remover(last_of(3), {current_list({voter_at(1, 1), voter_at(9, 9)})}));
  EXPECT_FALSE(find_remover(last_of(3), {current_list({voter_at(1, 1), voter_at(9, 3)})}));
}

TEST(Removal, NeedsNoMajorityIfItHasAppliedItsRemoval) {
  RemovalFacts facts = last_of(3);
  facts.has_applied_removal = true;
  EXPECT_TRUE(find_remover(facts, {current_list(voters_up_to(1))}));
}

TEST(Removal, DoesNotBelieveItsPartnerAfterClaimingTheTicket) {
  RemovalFacts facts = last_of(2);
  EXPECT_TRUE(find_remover(facts, {current_list(voters_up_to(1))}));
  facts.has_claimed_ticket = true;
  EXPECT_FALSE(find_remover(facts, {current_list(voters_up_to(1))}));
  facts.has_applied_removal = true;
  EXPECT_TRUE(find_remover(facts, {current_list(voters_up_to(1))}));
}

TEST(Removal, RejectsStaleForeignAndDisputedLists) {
  node::PeerProbe list = current_list(voters_up_to(2));
  EXPECT_FALSE(find_remover(last_of(3), {list, current_list(voters_up_to(3))}));
  list.is_current = false;
  EXPECT_FALSE(find_remover(last_of(3), {list}));
  list.is_current = true;
  list.cluster = ClusterId(8);
  EXPECT_FALSE(find_remover(last_of(3), {list}));
}

TEST(Removal, CountsNoLearnerAmongTheOldVoters) {
  RemovalFacts facts = last_of(3);
  for (const std::uint64_t id : {4U, 5U}) {
    facts.members.push_back(voter_at(id, id));
    facts.members.back().is_learner = true;
  }
  EXPECT_TRUE(find_remover(facts, {current_list(voters_up_to(2))}));
  EXPECT_FALSE(
      find_remover(facts, {current_list({voter_at(1, 1), voter_at(4, 4), voter_at(5, 5)})}));
}

// The other two do not list the member, and have compacted their history.
struct UnlistedMember : testing::ScriptedMember {
  UnlistedMember() {
    options.expects_removals = true;
    std::erase_if(members, [&](auto& one) { return one.id == ids.member; });
    pages = {{"/members", {200, cluster::member_list_json(members), ids.cluster}},
             {"/version", {200, R"({"etcdcluster":"3.7.0"})"}},
             {"/members/hashkv", {400, "mvcc: required revision has been compacted"}}};
  }
  std::string verdict() {
    std::string text = "no answer";
    removal.examine([&](const auto& found) { text = found ? "removed" : found.error().detail; });
    pass(std::chrono::seconds(1));
    return text;
  }

  Removal removal{run()};
};

TEST(Removal, RefusesIfTheWitnessNoteHasAClaimOrCannotBeRead) {
  UnlistedMember member;
  WitnessNote note{"/tickets", member.ids.cluster,  member.ids.member, MemberId(2),
                   0,          std::string(32, '7')};
  note.state = WitnessNote::State::kPaired;
  ASSERT_TRUE(write_witness_note(member.disk, member.paths.data, note));
  EXPECT_EQ(member.verdict(), "removed");
  member.fail_calls(base::FileCall::kOpen, member.paths.witness_note());
  EXPECT_PRED_FORMAT2(::testing::IsSubstring, "without a majority", member.verdict());
  member.disk.set_fault_rule({});
  note.state = WitnessNote::State::kClaimed;
  ASSERT_TRUE(write_witness_note(member.disk, member.paths.data, note));
  EXPECT_PRED_FORMAT2(::testing::IsSubstring, "without a majority", member.verdict());
}

TEST(Removal, RefusesIfItCannotHashItsOwnData) {
  UnlistedMember member;
  member.options.expects_removals = false;
  member.pages["/members/hashkv"].body = "mvcc: required revision is a future revision";
  EXPECT_PRED_FORMAT2(::testing::IsSubstring, "lacks writes", member.verdict());
  const std::string record = "\n\0017\x10";  // The record of the key "7" begins so.
  const std::size_t offset = member.disk.contents(member.paths.db).find(record);
  ASSERT_NE(offset, std::string::npos);
  member.disk.corrupt(member.paths.db, offset + 2, "8");
  EXPECT_PRED_FORMAT2(::testing::IsSubstring, "cannot show", member.verdict());
}

}  // namespace
}  // namespace etcd::policy
