#include "policy/membership/list_comparison.h"

#include <gtest/gtest.h>

namespace etcd::policy {
namespace {

// The member under test has the id 1, and knows the voters 1 to 3. The others also know voter 4.
class MemberLists : public ::testing::Test {
 protected:
  MemberLists() {
    for (std::uint64_t id = 1; id <= 4; ++id)
      theirs_.push_back({.id = MemberId(id), .peer_urls = {std::to_string(id)}});
    own_.members.assign(theirs_.begin(), theirs_.end() - 1);
  }

  ListDifference compare(const std::vector<std::string>& urls) const {
    std::vector<node::PeerProbe> probes;
    probes.reserve(urls.size());
    for (const std::string& url : urls)
      probes.push_back({.url = url, .members = theirs_, .is_current = are_current_});
    return compare_lists(own_, probes);
  }

  cluster::View own_;
  std::vector<cluster::Member> theirs_;
  bool are_current_ = true;
};

TEST_F(MemberLists, FencesOnlyForARunningVoterThatAMajorityLists) {
  EXPECT_EQ(compare({"2", "3", "4"}).missed_voter, MemberId(4));
  EXPECT_EQ(compare({"2", "3"}).missed_voter, MemberId(0));
  EXPECT_EQ(compare({"2", "2", "4"}).missed_voter, MemberId(0));
  theirs_.back().is_learner = true;
  EXPECT_EQ(compare({"2", "3", "4"}).missed_voter, MemberId(0));
}

TEST_F(MemberLists, FencesAMemberThatHasMissedTheThirdVoter) {
  own_.members.pop_back();
  theirs_.pop_back();
  EXPECT_EQ(compare({"2", "3"}).missed_voter, MemberId(3));
  EXPECT_EQ(compare({"3"}).missed_voter, MemberId(0));
}

TEST_F(MemberLists, ReportsADifferenceInEitherDirection) {
  EXPECT_EQ(compare({"2"}).ids, std::set{MemberId(4)});
  std::swap(own_.members, theirs_);
  EXPECT_EQ(compare({"2"}).ids, std::set{MemberId(4)});
}

TEST_F(MemberLists, IgnoresStaleListsAndRemovedMembers) {
  are_current_ = false;
  EXPECT_TRUE(compare({"2", "3", "4"}).ids.empty());
  are_current_ = true;
  own_.removed = {MemberId(4)};
  EXPECT_TRUE(compare({"2", "3", "4"}).ids.empty());
}

}  // namespace
}  // namespace etcd::policy
