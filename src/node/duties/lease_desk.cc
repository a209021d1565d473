#include "node/duties/lease_desk.h"

#include <algorithm>
#include <utility>

#include "base/failpoint.h"
#include "base/plant.h"

namespace etcd::node {

namespace {

constexpr std::int64_t kNoLookNs = std::numeric_limits<std::int64_t>::max();
constexpr std::int64_t kWaitingLookNs = 20'000'000;
constexpr std::int64_t kNsPerSecond = 1'000'000'000;

void fail_question(LeaseQuestion& question, Errc code) {
  std::visit([code](auto& one) { one.answer = fail(code); }, question);
}

}  // namespace

void LeaseDesk::take_in(LeaseBatch batch, lease::Lessor& lessor, std::int64_t now_ns) {
  const LogIndex committed(board_.committed.load());
  for (LeaseQuestion& question : batch.questions) {
    if (stopped_) fail_question(question, Errc::kStopped);
    if (stopped_ || answer(question, lessor, committed, now_ns)) {
      add_answered(batch.post, std::move(question));
    } else {
      put_off({batch.post, std::move(question), committed, now_ns + options_.timeout_ns});
    }
  }
  if (!waiting_.empty()) look_again_ns_ = std::min(look_again_ns_, now_ns + kWaitingLookNs);
}

std::int64_t LeaseDesk::step(lease::Lessor& lessor, std::int64_t now_ns) {
  if (now_ns >= look_again_ns_ || is_applied(awaited_)) look_again(lessor, now_ns);
  send_off();
  return look_again_ns_;
}

void LeaseDesk::stop() {
  stopped_ = true;
  for (Waiting& waiting : std::exchange(waiting_, {})) {
    fail_question(waiting.question, Errc::kStopped);
    add_answered(waiting.post, std::move(waiting.question));
  }
  look_again_ns_ = kNoLookNs;
  send_off();
}

void LeaseDesk::look_again(lease::Lessor& lessor, std::int64_t now_ns) {
  awaited_ = LogIndex(std::numeric_limits<std::uint64_t>::max());
  for (Waiting& waiting : std::exchange(waiting_, {})) {
    bool answered = answer(waiting.question, lessor, waiting.committed, now_ns);
    if (!answered && now_ns >= waiting.deadline_ns) {
      fail_question(waiting.question, board_.leader.load() == 0 ? Errc::kNoLeader : Errc::kTimeout);
      answered = true;
    }
    if (answered) {
      add_answered(waiting.post, std::move(waiting.question));
    } else {
      put_off(std::move(waiting));
    }
  }
  look_again_ns_ = waiting_.empty() ? kNoLookNs : now_ns + kWaitingLookNs;
}

void LeaseDesk::put_off(Waiting waiting) {
  if (!is_applied(waiting.committed)) awaited_ = std::min(awaited_, waiting.committed);
  waiting_.push_back(std::move(waiting));
}

bool LeaseDesk::answer(LeaseQuestion& question, lease::Lessor& lessor, LogIndex committed, std::int64_t now_ns) {
  if (auto* list = std::get_if<ListQuestion>(&question)) return list->answer = lessor.list(list->from), true;
  if (auto* keys = std::get_if<KeysQuestion>(&question)) return keys->answer = lessor.keys(keys->lease, keys->from), true;
  switch (standing(lessor, now_ns)) {
    case Standing::kUnclear: return false;
    // Only the leader can answer. Callers that can reach it ask there next.
    case Standing::kOtherLeads: fail_question(question, Errc::kNotPrimaryLessor); return true;
    case Standing::kPrimary: break;
  }
  if (auto* renewal = std::get_if<RenewQuestion>(&question)) return answer_renewal(*renewal, lessor, committed, now_ns);
  return answer_description(std::get<DescribeQuestion>(question), lessor, committed, now_ns);
}

bool LeaseDesk::answer_renewal(RenewQuestion& question, lease::Lessor& lessor, LogIndex committed, std::int64_t now_ns) {
  const auto lease = lessor.find(question.id, now_ns);
  if (!lease && !is_applied(committed)) return false;
  if (!lease) {
    question.answer = fail(lease.error());
    return true;
  }
  const bool expired = lease->left_ns <= 0 && !PLANTED(renews_what_has_expired);
  if (!expired) FAILPOINT(beforeCheckpointInLeaseRenew);
  if (!expired && lessor.renewal_needs_checkpoint(question.id)) {
    if (std::exchange(question.waits_for_checkpoint, true)) return false;
    lessor.begin_clearing(question.id);
    outlets_.clear_checkpoint(question.id);
    return false;
  }
  if (expired || lessor.renew(question.id, now_ns) != lease::Renewal::kRenewed) return false;
  question.answer = lease->ttl_s;
  return true;
}

bool LeaseDesk::answer_description(DescribeQuestion& question, const lease::Lessor& lessor, LogIndex committed, std::int64_t now_ns) {
  if (!is_applied(committed)) return false;
  FAILPOINT(beforeLookupWhenLeaseTimeToLive);
  const auto lease = lessor.find(question.id, now_ns);
  if (!lease) {
    question.answer = fail(lease.error());
    return true;
  }
  PartlyDescribed& described = *question.answer;
  described.lease.left_s = lease->left_ns / kNsPerSecond;
  described.lease.granted_s = lease->ttl_s;
  if (question.keys == LeaseQuestions::Keys::kInclude) {
    lease::Part<std::string> keys = lessor.keys(question.id, {});
    described.lease.keys = std::move(keys.items);
    described.more_keys = keys.next;
  }
  return true;
}

LeaseDesk::Standing LeaseDesk::standing(const lease::Lessor& lessor, std::int64_t now_ns) const {
  const Term led(board_.led_term.load());
  if (led == Term(0)) return board_.leader.load() == 0 || board_.is_leader.load() ? Standing::kUnclear : Standing::kOtherLeads;
  const std::int64_t real_ns = now_ns + outlets_.paused_ns();
  const bool replica_runs = real_ns - board_.replica_ran_ns.load() < options_.replica_pause_ns;
  return lessor.primary_term() == led && replica_runs ? Standing::kPrimary : Standing::kUnclear;
}

void LeaseDesk::add_answered(const std::shared_ptr<const PostJob>& post, LeaseQuestion question) {
  auto batch = std::find_if(answered_.begin(), answered_.end(), [&](const LeaseBatch& candidate) { return candidate.post == post; });
  if (batch == answered_.end()) batch = answered_.insert(answered_.end(), {post, {}});
  batch->questions.push_back(std::move(question));
}

void LeaseDesk::send_off() {
  for (LeaseBatch& batch : answered_) {
    (*batch.post)([questions = std::move(batch.questions)]() mutable {
      for (LeaseQuestion& question : questions) {
        std::visit([](auto& one) { one.done(std::move(one.answer)); }, question);
      }
    });
  }
  answered_.clear();
}

void GatheredLeaseQuestions::renew(LeaseId id, base::UniqueFunction<void(Result<std::int64_t>)> done) {
  RenewQuestion question;
  question.done = std::move(done);
  question.id = id;
  gathered_.emplace_back(std::move(question));
}

void GatheredLeaseQuestions::describe(LeaseId id, Keys keys, base::UniqueFunction<void(Result<LeaseDescription>)> done) {
  DescribeQuestion question;
  question.done = [this, id, done = std::move(done)](Result<PartlyDescribed> described) mutable {
    described ? add_keys(described->more_keys, id, std::move(described->lease), {}, std::move(done)) : done(fail(described.error()));
  };
  question.id = id;
  question.keys = keys;
  gathered_.emplace_back(std::move(question));
}

void GatheredLeaseQuestions::add_keys(const lease::PartPlace& from, LeaseId id, LeaseDescription lease, std::set<std::string> keys,
                                      base::UniqueFunction<void(Result<LeaseDescription>)> done) {
  for (std::string& key : lease.keys) keys.insert(std::move(key));
  lease.keys.clear();
  if (from.left == 0) {
    lease.keys.reserve(keys.size());
    while (!keys.empty()) lease.keys.push_back(std::move(keys.extract(keys.begin()).value()));
    return done(std::move(lease));
  }
  KeysQuestion question;
  question.lease = id;
  question.from = from;
  question.done = [this, id, lease = std::move(lease), keys = std::move(keys), done = std::move(done)](Result<lease::Part<std::string>> part) mutable {
    if (!part) return done(fail(part.error()));
    if (part->is_first) keys.clear();
    lease.keys = std::move(part->items);
    add_keys(part->next, id, std::move(lease), std::move(keys), std::move(done));
  };
  gathered_.emplace_back(std::move(question));
}

void GatheredLeaseQuestions::judge_keys(std::optional<LeaseId> lease, JudgeKey judge, base::UniqueFunction<void(Status)> done) {
  judge_on({}, lease, std::move(judge), std::move(done));
}

void GatheredLeaseQuestions::judge_on(const lease::PartPlace& from, std::optional<LeaseId> lease, JudgeKey judge, base::UniqueFunction<void(Status)> done) {
  KeysQuestion question;
  question.lease = lease;
  question.from = from;
  question.done = [this, lease, judge = std::move(judge), done = std::move(done)](Result<lease::Part<std::string>> part) mutable {
    if (!part) return done(fail(part.error()));
    for (const std::string& key : part->items) {
      if (Status judged = judge(key); !judged) return done(std::move(judged));
    }
    part->is_last() ? done({}) : judge_on(part->next, lease, std::move(judge), std::move(done));
  };
  gathered_.emplace_back(std::move(question));
}

void GatheredLeaseQuestions::list(base::UniqueFunction<void(Result<std::vector<LeaseId>>)> done) { list_on({}, {}, std::move(done)); }

void GatheredLeaseQuestions::list_on(const lease::PartPlace& from, Leases leases, base::UniqueFunction<void(Result<std::vector<LeaseId>>)> done) {
  ListQuestion question;
  question.from = from;
  question.done = [this, leases = std::move(leases), done = std::move(done)](Result<lease::Part<lease::LeaseEnd>> part) mutable {
    if (!part) return done(fail(part.error()));
    if (part->is_first) leases.clear();
    leases.insert(leases.end(), part->items.begin(), part->items.end());
    if (!part->is_last()) return list_on(part->next, std::move(leases), std::move(done));
    std::ranges::sort(leases);
    std::vector<LeaseId> ids;
    ids.reserve(leases.size());
    for (const lease::LeaseEnd& lease : leases) ids.push_back(lease.id);
    done(std::move(ids));
  };
  gathered_.emplace_back(std::move(question));
}

void GatheredLeaseQuestions::submit() {
  if (gathered_.empty()) return;
  push_({post_, std::exchange(gathered_, {})});
}

}  // namespace etcd::node
