#include "api/corruption_checks.h"

#include <algorithm>
#include <utility>

#include "api/errors.h"
#include "api/http_pages.h"
#include "apply/request.h"
#include "base/json_reader.h"
#include "node/peers/survey.h"

namespace etcd::api {

namespace {

// The others' answers, as they come in on one loop.
struct Answers {
  std::vector<MemberHash> hashes;
  std::size_t missing = 0;
  base::UniqueFunction<void(std::vector<MemberHash>)> done;

  void add_one() {
    if (--missing == 0) done(std::move(hashes));
  }
};

bool can_repair_itself(const node::MemberReport& report) {
  return report.own_state() != nullptr && report.own_state()->can_repair;
}

// The cluster does not depend on a learner, so its writes go on. The suspect 0 stands for all.
bool concerns_only_learners(MemberId suspect, const node::HashKvResult& own,
                            const std::vector<MemberHash>& others, const cluster::View& view) {
  const auto is_learner = [&](MemberId id) {
    return view.find(id) != nullptr && view.find(id)->is_learner;
  };
  if (suspect != MemberId(0)) return is_learner(suspect);
  const auto differs = [&](const MemberHash& one) {
    return one.answer && one.answer->hash != own.hash;
  };
  return std::ranges::any_of(others, differs) &&
         std::ranges::all_of(
             others, [&](const MemberHash& one) { return !differs(one) || is_learner(one.id); });
}

}  // namespace

CorruptionChecks::CorruptionChecks(Context& context)
    : context_(context), loop_(context.lanes.first().loop()), periodic_timer_([this] { compare_all(); }), compaction_timer_([this] { compare_compactions(); }) {
  if (context_.options.corrupt_check_ns > 0) {
    context_.logger.info("enabled corruption checking", {{"local-member-id", cluster::to_hex(context_.node.status().member_id)}});
    wait_periodic();
  }
  if (context_.options.compact_hash_check_ns > 0) wait_compaction();
}

bool CorruptionChecks::leads() const {
  const node::NodeStatus status = context_.node.status();
  return status.leader == status.member_id;
}

void CorruptionChecks::wait_periodic() { loop_.timers().start(periodic_timer_, loop_.now_ns() + context_.options.corrupt_check_ns); }

void CorruptionChecks::compare_all() {
  if (!leads()) return wait_periodic();
  hash_here(Revision(0), [this](Result<Hash> before) {
    if (!before) {
      context_.logger.warn("failed to check hash KV", {{"error", text_of(before.error())}});
      return wait_periodic();
    }
    const Revision revision = before->hash_revision;
    ask_others(revision, [this, before = *before](std::vector<MemberHash> others) {
      compare_now(std::make_shared<Periodic>(Periodic{before, std::move(others)}));
    });
  });
}

// A follower may be ahead of what this member had applied, but not of what it has once it has asked its quorum.
void CorruptionChecks::compare_now(std::shared_ptr<Periodic> check) {
  context_.node.read_barrier([this, &loop = loop_, check = std::move(check)](Status barrier) {
    loop.post([this, check, barrier = std::move(barrier)] {
      if (!barrier) {
        context_.logger.warn("failed to check hash KV", {{"error", text_of(barrier.error())}});
        return wait_periodic();
      }
      hash_here(Revision(0), [this, check](Result<Hash> after) {
        if (after) {
          const auto corrupt = find_corrupt(context_.node.status().member_id, check->before, *after, check->others, context_.logger);
          if (corrupt) handle_mismatch({*corrupt}, check->before, check->others);
        }
        wait_periodic();
      });
    });
  });
}

void CorruptionChecks::end_compaction_check(std::size_t checked) {
  context_.logger.info("finished compaction hash check", {{"number-of-hashes-checked", checked}});
  wait_compaction();
}

void CorruptionChecks::wait_compaction() {
  loop_.timers().start(compaction_timer_, loop_.now_ns() + context_.options.compact_hash_check_ns);
}

// From the newest on: the first that all members have settles it.
void CorruptionChecks::compare_compactions() {
  if (!leads()) return wait_compaction();
  context_.logger.info("starting compact hash check", {{"local-member-id", cluster::to_hex(context_.node.status().member_id)}});
  context_.node.compaction_hashes([this, &loop = loop_](std::vector<Hash> hashes) {
    loop.post([this, hashes = std::move(hashes)]() mutable {
      std::erase_if(hashes, [this](const Hash& hash) { return hash.hash_revision <= checked_; });
      std::ranges::sort(hashes, std::greater(), &Hash::hash_revision);
      compare_next_compaction(std::make_shared<std::vector<Hash>>(std::move(hashes)), 0);
    });
  });
}

void CorruptionChecks::compare_next_compaction(std::shared_ptr<std::vector<Hash>> unchecked, std::size_t place) {
  if (place == unchecked->size()) return end_compaction_check(place);
  const Hash own = (*unchecked)[place];
  ask_others(own.hash_revision, [this, own, unchecked = std::move(unchecked), place](const std::vector<MemberHash>& others) {
    using Kind = CompactionVerdict::Kind;
    if (others.empty()) return compare_next_compaction(unchecked, place + 1);
    const CompactionVerdict verdict = compare_compaction(context_.node.status().member_id, own, others, context_.logger);
    if (!verdict.corrupt.empty()) handle_mismatch(verdict.corrupt, own, others);
    if (verdict.kind == Kind::kUnsettled) return compare_next_compaction(unchecked, place + 1);
    if (verdict.kind == Kind::kEqual) checked_ = std::max(checked_, own.hash_revision);
    end_compaction_check(place + 1);
  });
}

void CorruptionChecks::hash_here(Revision revision, base::UniqueFunction<void(Result<Hash>)> done) {
  context_.node.hash_kv(
      revision, 0, [&loop = loop_, done = std::move(done)](Result<Hash> hash) mutable {
        loop.post(
            [done = std::move(done), hash = std::move(hash)]() mutable { done(std::move(hash)); });
      });
}

void CorruptionChecks::ask_others(Revision revision, base::UniqueFunction<void(std::vector<MemberHash>)> done) {
  const auto view = context_.node.cluster();
  const node::NodeStatus status = context_.node.status();
  const auto answers = std::make_shared<Answers>();
  answers->done = std::move(done);
  for (const cluster::Member& member : view->members) {
    if (member.id != status.member_id) answers->hashes.push_back({member.id, member.peer_urls, fail(Errc::kTimeout)});
  }
  if (answers->hashes.empty() || !context_.options.peers.ask) return answers->done(std::move(answers->hashes));
  answers->missing = answers->hashes.size();
  for (std::size_t i = 0; i < answers->missing; ++i) {
    context_.options.peers.ask({.urls = answers->hashes[i].urls,
                                .method = "GET",
                                .target = kHashKvPath,
                                .fields = hash_kv_fields(status.cluster_id),
                                .body = hash_kv_request(revision),
                                .timeout =
                                    std::chrono::nanoseconds(context_.options.request_timeout_ns)},
                               [this, &loop = loop_, answers, i,
                                revision](Result<node::PeerResponse> answer) {
                                 loop.post([this, answers, i, revision, answer = std::move(answer)] {
                                   MemberHash& hash = answers->hashes[i];
                                   hash.answer = answer ? read_hash_kv_answer(answer->status, answer->body) : fail(answer.error());
                                   if (!hash.answer) {
                                     context_.logger.warn("failed hash kv request", {{"requested-revision", revision},
                                                                                     {"remote-peer-id", cluster::to_hex(hash.id)},
                                                                                     {"error", text_of(hash.answer.error())}});
                                   }
                                   answers->add_one();
                                 });
                               });
  }
}

// `suspects` are those for which etcd raises the alarm. An outvoted leader suspects the wrong ones.
void CorruptionChecks::handle_mismatch(const std::vector<MemberId>& suspects, const Hash& own,
                                       const std::vector<MemberHash>& others) {
  const auto view = context_.node.cluster();
  const auto raise_alarms = [this, suspects, view, own, others] {
    for (const MemberId suspect : suspects) {
      if (!concerns_only_learners(suspect, own, others, *view)) {
        raise_alarm(suspect);
      } else {
        context_.logger.warn("a learner's hash differs; remove it",
                             {{"remote-peer-id", cluster::to_hex(suspect)}});
      }
    }
  };
  const node::NodeStatus status = context_.node.status();
  const std::vector<MemberId> outvoted = find_outvoted(status.member_id, own, others, *view);
  const auto is_outvoted = [&](MemberId id) { return std::ranges::count(outvoted, id) > 0; };
  if (!is_outvoted(status.member_id) && !std::ranges::all_of(suspects, is_outvoted))
    return raise_alarms();
  std::vector<cluster::Member> members = view->members;
  std::erase_if(members, [&](const cluster::Member& member) { return !is_outvoted(member.id); });
  const auto decide = [this, raise_alarms, revision = own.hash_revision](
                          const std::vector<node::MemberReport>& reports) {
    if (!std::ranges::all_of(reports, can_repair_itself)) return raise_alarms();
    for (const node::MemberReport& report : reports) ask_to_judge(report.member, revision);
  };
  node::survey(context_.options.peers.ask, status.cluster_id, members,
               [&loop = loop_, decide](std::vector<node::MemberReport> reports) {
                 loop.post([decide, reports = std::move(reports)] { decide(reports); });
               });
}

// If the request is lost, the next check finds the member again.
void CorruptionChecks::ask_to_judge(const cluster::Member& member, Revision revision) {
  context_.logger.warn("a member's hash differs from the majority; it will repair itself",
                       {{"remote-peer-id", cluster::to_hex(member.id)}, {"revision", revision}});
  context_.options.peers.ask(
      {.urls = member.peer_urls,
       .method = "POST",
       .target = kJudgePath,
       .fields = hash_kv_fields(context_.node.status().cluster_id),
       .body = hash_kv_request(revision),
       .timeout = std::chrono::nanoseconds(context_.options.request_timeout_ns)},
      [](const Result<node::PeerResponse>&) {});
}

rpc::HttpResponse CorruptionChecks::serve(const rpc::HttpRequest& request) {
  if (request.method != "POST") return rpc::method_not_allowed("POST");
  if (request.header("x-etcd-cluster-id") != cluster::to_hex(context_.node.status().cluster_id))
    return rpc::plain_error(412, "cluster ID mismatch");
  if (auto refused = refuse_large(request)) return std::move(*refused);
  const auto object = base::JsonReader::parse(request.body.view());
  Revision revision;
  if (!object || !object->read("revision", revision.value) || revision <= Revision(0))
    return rpc::plain_error(400, "the request needs a revision above 0");
  loop_.post([this, revision] { judge_self(revision); });
  return {.status = 200};
}

// The member does not take the leader's word: it asks the voters itself.
void CorruptionChecks::judge_self(Revision revision) {
  if (context_.node.integrity().is_fenced() || std::exchange(is_judging_, true)) return;
  hash_here(revision, [this, revision](const Result<Hash>& own) {
    if (!own) {
      is_judging_ = false;
      return context_.logger.warn("failed to check hash KV", {{"error", text_of(own.error())}});
    }
    ask_others(revision, [this, revision, own = *own](const std::vector<MemberHash>& others) {
      is_judging_ = false;
      const MemberId self = context_.node.status().member_id;
      if (std::ranges::count(find_outvoted(self, own, others, *context_.node.cluster()), self) == 0)
        return;
      context_.logger.error("state differs from the majority",
                            {{"local-member-id", cluster::to_hex(self)},
                             {"revision", revision},
                             {"local-member-hash", own.hash}});
      context_.node.integrity().report({.kind = node::Fault::Kind::kDifferentState,
                                        .finder = node::Finder::kHashKv,
                                        .detail = "HashKV differs from the majority at revision " +
                                                  std::to_string(revision.value)});
    });
  });
}

void CorruptionChecks::raise_alarm(MemberId corrupt) {
  const apply::AlarmRequest alarm{apply::AlarmAction::kActivate, corrupt, cluster::AlarmType::kCorrupt};
  context_.lanes.here().propose({.kind = node::RequestKind::kAlarm, .request = base::SharedBytes(apply::encode_alarm(alarm)), .done = {}});
}

}  // namespace etcd::api
