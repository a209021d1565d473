#include "policy/repair/comparison.h"

#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "apply/digest.h"
#include "cluster/member.h"
#include "node/peers/survey.h"

namespace etcd::policy {

namespace {

constexpr std::chrono::milliseconds kMaxServingDelay{250};
constexpr std::chrono::seconds kRoundRetryDelay{1};
constexpr int kRoundRetries = 5;

struct Electorate {
  bool is_voter = false;
  std::vector<cluster::Member> other_voters;

  friend bool operator==(const Electorate&, const Electorate&) = default;
};

// A joining member replays old memberships, whose voters may have moved to another cluster. So it
// compares digests only after it has applied the entry that adds it.
std::optional<Electorate> electorate_of(MemberId self, const cluster::View& view) {
  const cluster::Member* const own = view.find(self);
  if (own == nullptr) return std::nullopt;
  Electorate electorate{.is_voter = !own->is_learner, .other_voters = {}};
  for (const cluster::Member& member : view.members) {
    if (member.id == self || member.is_learner) continue;
    electorate.other_voters.push_back({.id = member.id, .peer_urls = member.peer_urls});
  }
  return electorate;
}

}  // namespace

Comparison::Comparison(Dependencies dependencies) : with_(std::move(dependencies)) {
  // The first round may end before a leader of another history has written to this member.
  if (with_.ask) with_.jobs.post([this] { compare_regularly({}); });
}

void Comparison::begin_serving(std::function<void()> serve) {
  if (!with_.ask) return serve();
  with_.jobs.post([this, serve = std::move(serve)] {
    const auto serve_once = [serve, has_served = std::make_shared<bool>()] {
      if (!std::exchange(*has_served, true)) serve();
    };
    with_.jobs.after(kMaxServingDelay, serve_once);
    compare_until_settled(kRoundRetries, serve_once);
  });
}

void Comparison::compare_regularly(std::chrono::nanoseconds delay) {
  with_.jobs.after(delay, [this] {
    compare([](Verdict::Kind) {});
    compare_regularly(kInterval);
  });
}

void Comparison::compare_until_settled(int retries, const std::function<void()>& after_round) {
  compare([this, retries, after_round](Verdict::Kind kind) {
    after_round();
    if (retries == 0 || kind == Verdict::Kind::kAgreed || kind == Verdict::Kind::kDiffers) return;
    with_.jobs.after(kRoundRetryDelay,
                     [this, retries] { compare_until_settled(retries - 1, [] {}); });
  });
}

void Comparison::compare(RoundDone done) {
  const auto asked = electorate_of(with_.member, *with_.board.cluster.view());
  if (!asked) return done(Verdict::Kind::kUnknown);
  const auto judge = [this, asked,
                      done = std::move(done)](const std::vector<node::MemberReport>& reports) {
    // A majority of the voters that were asked may not be one any more.
    if (electorate_of(with_.member, *with_.board.cluster.view()) != asked)
      return done(Verdict::Kind::kUnknown);
    const Verdict verdict = judge_digests({.version = apply::kDigestVersion,
                                           .is_voter = asked->is_voter,
                                           .digests = with_.board.digests.list()},
                                          reports);
    act_on(verdict);
    done(verdict.kind);
  };
  node::survey(with_.ask, with_.cluster, asked->other_voters, with_.jobs.then(judge));
}

void Comparison::act_on(const Verdict& verdict) {
  using Kind = Verdict::Kind;
  if (verdict.kind == Kind::kUnknown) return;
  const bool was_disputed = std::exchange(is_disputed_, verdict.kind == Kind::kNoMajority);
  with_.metrics.disputed.set(is_disputed_ ? 1 : 0);
  with_.integrity.set_disputed(is_disputed_);
  if (was_disputed && !is_disputed_) with_.integrity.note_settled_dispute();
  if (is_disputed_ && !was_disputed)
    with_.logger.error("members differ, and no majority shows which is right", fields_of(verdict));
  if (verdict.kind == Kind::kAgreed) {
    const std::chrono::duration<double> now = std::chrono::nanoseconds(with_.clock.wall_ns());
    with_.metrics.agreed_time_s.set(now.count());
  }
  if (verdict.kind != Kind::kDiffers || std::exchange(has_reported_, true)) return;
  with_.logger.error("state differs from the majority", fields_of(verdict));
  with_.integrity.report({.kind = node::Fault::Kind::kDifferentState,
                          .finder = node::Finder::kDigest,
                          .detail = "the state differs from the majority at index " +
                                    std::to_string(verdict.index.value)});
}

base::Logger::Fields Comparison::fields_of(const Verdict& verdict) const {
  std::vector<std::string> others;
  for (const MemberId id : verdict.others) others.push_back(cluster::to_hex(id));
  return {{"local-member-id", cluster::to_hex(with_.member)},
          {"index", verdict.index},
          {"local-digest", cluster::to_hex(verdict.own_digest)},
          {"remote-digest", cluster::to_hex(verdict.other_digest)},
          {"remote-peer-ids", others}};
}

}  // namespace etcd::policy
