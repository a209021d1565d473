#include "policy/membership/removal.h"

#include <gtest/gtest.h>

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

}  // namespace
}  // namespace etcd::policy
