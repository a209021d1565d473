#include "policy/repair/verdict.h"

#include <gtest/gtest.h>

#include <cstdint>
#include <string_view>
#include <vector>

#include "node/digest_history.h"

namespace etcd::policy {
namespace {

using VerdictKind = Verdict::Kind;

// Each letter is the digest at the next index, from 1 on. A dot stands for none.
std::vector<node::IndexDigest> digests_of(std::string_view letters) {
  std::vector<node::IndexDigest> digests;
  for (std::uint64_t i = 0; i < letters.size(); ++i) {
    if (letters[i] != '.')
      digests.push_back({LogIndex(i + 1), static_cast<std::uint8_t>(letters[i])});
  }
  return digests;
}

// A voter without letters has no state page.
std::vector<node::MemberReport> voters_with(const std::vector<std::string_view>& all) {
  std::vector<node::MemberReport> reports;
  for (const std::string_view letters : all) {
    const MemberId id(reports.size() + 2);
    node::MemberReport& report = reports.emplace_back(node::MemberReport{.member = {.id = id}});
    if (letters.empty()) continue;
    report.state =
        node::MemberState{.member = id, .digest_version = 1, .digests = digests_of(letters)};
  }
  return reports;
}

VerdictKind kind_of(std::string_view own, const std::vector<std::string_view>& others) {
  return judge_digests({.version = 1, .digests = digests_of(own)}, voters_with(others)).kind;
}

TEST(Verdict, NamesTheNewestIndexAtWhichAMajorityDiffers) {
  const Verdict verdict =
      judge_digests({.version = 1, .digests = digests_of("axyz")}, voters_with({"abcd", "abc"}));
  EXPECT_EQ(verdict.kind, VerdictKind::kDiffers);
  EXPECT_EQ(verdict.index, LogIndex(3));
  EXPECT_EQ(verdict.own_digest, std::uint64_t{'y'});
  EXPECT_EQ(verdict.other_digest, std::uint64_t{'c'});
  EXPECT_EQ(verdict.others, (std::vector{MemberId(2), MemberId(3)}));
}

TEST(Verdict, FindsAWrongRevisionThatWasOverwritten) {
  EXPECT_EQ(kind_of("axc", {"abc", "abc"}), VerdictKind::kDiffers);
}

TEST(Verdict, AgreesWithAMajorityThatIncludesItself) {
  EXPECT_EQ(kind_of("a", {}), VerdictKind::kAgreed);
  EXPECT_EQ(kind_of("abc", {"abc", "xyz"}), VerdictKind::kAgreed);
  EXPECT_EQ(kind_of("abc", {"a", ""}), VerdictKind::kAgreed);
  EXPECT_EQ(kind_of("abcd", {"abc", "axyz"}), VerdictKind::kAgreed);
}

TEST(Verdict, ComparesOnlyEqualIndexes) {
  EXPECT_EQ(kind_of("ab", {"..cd", "..cd"}), VerdictKind::kUnknown);
  EXPECT_EQ(kind_of("..c", {"ab", "ab"}), VerdictKind::kUnknown);
  EXPECT_EQ(kind_of("..c", {"abc", "abcd"}), VerdictKind::kAgreed);
  EXPECT_EQ(kind_of("..x", {"abc", "..c"}), VerdictKind::kDiffers);
  EXPECT_EQ(kind_of("xy", {"a", ".a"}), VerdictKind::kNoMajority);
}

TEST(Verdict, NeedsAMajorityOfAllVoters) {
  EXPECT_EQ(kind_of("x", {"a"}), VerdictKind::kNoMajority);
  EXPECT_EQ(kind_of("x", {"a", ""}), VerdictKind::kNoMajority);
  EXPECT_EQ(kind_of("x", {"a", "b"}), VerdictKind::kNoMajority);
  EXPECT_EQ(kind_of("x", {"a", "a", "x"}), VerdictKind::kNoMajority);
  EXPECT_EQ(kind_of("x", {"a", "a", "", ""}), VerdictKind::kNoMajority);
  EXPECT_EQ(kind_of("x", {"a", "a", "a", ""}), VerdictKind::kDiffers);
  EXPECT_EQ(kind_of("x", {"", ""}), VerdictKind::kUnknown);
}

TEST(Verdict, LetsNoEarlierAgreementHideADispute) {
  EXPECT_EQ(kind_of("abc", {"abx", "a"}), VerdictKind::kNoMajority);
}

TEST(Verdict, GivesALearnerNoVote) {
  const OwnDigests learner{.version = 1, .is_voter = false, .digests = digests_of("x")};
  EXPECT_EQ(judge_digests(learner, voters_with({"a"})).kind, VerdictKind::kDiffers);
  EXPECT_EQ(judge_digests(learner, voters_with({"x", "", ""})).kind, VerdictKind::kUnknown);
}

TEST(Verdict, CountsOnlyDigestsThatAreComparable) {
  const auto kind_after = [](void (*change)(node::MemberState&)) {
    std::vector<node::MemberReport> voters = voters_with({"a", "a"});
    change(*voters[0].state);
    return judge_digests({.version = 1, .digests = digests_of("x")}, voters).kind;
  };
  EXPECT_EQ(kind_after([](node::MemberState& state) { state.digest_version = 2; }),
            VerdictKind::kNoMajority);
  EXPECT_EQ(kind_after([](node::MemberState& state) { state.member = MemberId(3); }),
            VerdictKind::kNoMajority);
  EXPECT_EQ(
      kind_after([](node::MemberState& state) { state.condition = node::Condition::kDiffers; }),
      VerdictKind::kNoMajority);
  EXPECT_EQ(
      kind_after([](node::MemberState& state) { state.condition = node::Condition::kDamaged; }),
      VerdictKind::kDiffers);
}

TEST(DigestHistory, KeepsTheNewestEntriesAndTheNewestMultiples) {
  node::DigestHistory history;
  history.add({LogIndex(0), 7});
  EXPECT_TRUE(history.list().empty());
  constexpr std::uint64_t kLast = 300 * 1024 + 10;
  for (std::uint64_t i = 1; i <= kLast; ++i) history.add({LogIndex(i), 3 * i});
  std::vector<node::IndexDigest> expected;
  for (std::uint64_t i = 45 * 1024; i <= kLast; ++i) {
    if (i % 1024 == 0 || i > kLast - 256) expected.push_back({LogIndex(i), 3 * i});
  }
  EXPECT_EQ(history.list(), expected);
  history.clear();
  EXPECT_TRUE(history.list().empty());
}

}  // namespace
}  // namespace etcd::policy
