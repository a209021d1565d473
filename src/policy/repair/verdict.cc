#include "policy/repair/verdict.h"

#include <algorithm>
#include <cstddef>
#include <map>
#include <optional>
#include <ranges>
#include <utility>

#include "base/plant.h"

namespace etcd::policy {

namespace {

// A member that is being repaired for its state must not pass its digests off as sound ones.
bool takes_a_side(const node::MemberState* state, std::uint64_t version) {
  return state != nullptr && state->digest_version == version &&
         (state->condition == node::Condition::kSound ||
          state->condition == node::Condition::kDamaged);
}

std::optional<std::uint64_t> digest_at(const std::vector<node::IndexDigest>& digests,
                                       LogIndex index) {
  const auto found = std::ranges::lower_bound(digests, index, {}, &node::IndexDigest::index);
  if (found == digests.end()) return std::nullopt;
  if (PLANTED(compares_different_indexes)) return digests.back().digest;
  return found->index == index ? std::optional(found->digest) : std::nullopt;
}

Verdict verdict_at(const node::IndexDigest& at, const OwnDigests& own,
                   const std::vector<node::MemberReport>& other_voters) {
  std::size_t agreeing = own.is_voter ? 1 : 0;
  const std::size_t majority = (other_voters.size() + agreeing) / 2 + 1;
  std::map<std::uint64_t, std::vector<MemberId>> dissenters;
  for (const node::MemberReport& report : other_voters) {
    const node::MemberState* const state = report.own_state();
    if (!takes_a_side(state, own.version)) continue;
    const auto digest = digest_at(state->digests, at.index);
    if (digest == at.digest) {
      ++agreeing;
    } else if (digest) {
      dissenters[*digest].push_back(state->member);
    }
  }
  Verdict verdict{.index = at.index, .own_digest = at.digest};
  for (auto& [digest, members] : dissenters) {
    if (members.size() <= verdict.others.size()) continue;
    verdict.other_digest = digest;
    verdict.others = std::move(members);
  }
  if (verdict.others.size() >= (PLANTED(judges_without_a_majority) ? 1 : majority)) {
    verdict.kind = Verdict::Kind::kDiffers;
  } else if (agreeing >= majority) {
    verdict.kind = Verdict::Kind::kAgreed;
  } else if (!verdict.others.empty()) {
    verdict.kind = Verdict::Kind::kNoMajority;
  }
  return verdict;
}

}  // namespace

Verdict judge_digests(const OwnDigests& own, const std::vector<node::MemberReport>& other_voters) {
  using Kind = Verdict::Kind;
  Verdict newest;
  for (const node::IndexDigest& at : std::views::reverse(own.digests)) {
    Verdict verdict = verdict_at(at, own, other_voters);
    if (verdict.kind == Kind::kDiffers) return verdict;
    // Under load, the newest indexes are known to a few members only. An earlier index settles a
    // dispute among them if it shows the dissent as well, and a majority against it.
    const bool settles = newest.kind == Kind::kNoMajority && verdict.kind == Kind::kAgreed &&
                         !verdict.others.empty();
    if (newest.kind == Kind::kUnknown || settles) newest = std::move(verdict);
  }
  return newest;
}

}  // namespace etcd::policy
