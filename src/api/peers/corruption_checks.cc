#include "api/peers/corruption_checks.h"

#include <algorithm>
#include <utility>

#include "api/errors.h"
#include "api/pages/http_pages.h"
#include "apply/request.h"
#include "base/json_reader.h"
#include "node/peers/survey.h"

namespace etcd::api {

namespace {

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
    : context_(context), lane_(context.lanes.first()) {
  if (const std::chrono::nanoseconds interval(context.options.corrupt_check_ns); interval.count() > 0) {
    context_.logger.info("enabled corruption checking", {{"local-member-id", cluster::to_hex(context_.node.status().member_id)}});
    lane_.tasks.start(repeat(&CorruptionChecks::compare_all, interval));
  }
  if (const std::chrono::nanoseconds interval(context.options.compact_hash_check_ns); interval.count() > 0)
    lane_.tasks.start(repeat(&CorruptionChecks::compare_compactions, interval));
}

rpc::Task<> CorruptionChecks::repeat(Check check, std::chrono::nanoseconds interval) {
  for (;;) {
    co_await lane_.sleep_for(interval);
    if (lane_.status().leader == lane_.status().member_id) co_await (this->*check)();
  }
}

// A follower may be ahead of what this member had applied, but not after a read barrier.
rpc::Task<> CorruptionChecks::compare_all() {
  const Result<Hash> before = co_await hash_here(Revision(0));
  if (!before) co_return log_failure(before.error());
  const std::vector<MemberHash> others = co_await ask_others(before->hash_revision);
  const Status barrier = co_await lane_.read_barrier(node::Requester::kMember);
  if (!barrier) co_return log_failure(barrier.error());
  const Result<Hash> after = co_await hash_here(Revision(0));
  if (!after) co_return;
  const auto corrupt = find_corrupt(lane_.status().member_id, *before, *after, others, context_.logger);
  if (corrupt) co_await handle_mismatch(std::vector(1, *corrupt), *before, others);
}

// The newest compaction that all members have settles it.
rpc::Task<> CorruptionChecks::compare_compactions() {
  const MemberId self = lane_.status().member_id;
  context_.logger.info("starting compact hash check", {{"local-member-id", cluster::to_hex(self)}});
  auto hashes = co_await lane_.wait_for<std::vector<Hash>>(
      [&](auto resume) { context_.node.compaction_hashes(std::move(resume)); });
  if (!hashes) co_return;
  std::erase_if(*hashes, [this](const Hash& hash) { return hash.hash_revision <= checked_; });
  std::ranges::sort(*hashes, std::greater(), &Hash::hash_revision);
  std::size_t count = 0;
  for (const Hash& own : *hashes) {
    ++count;
    const std::vector<MemberHash> others = co_await ask_others(own.hash_revision);
    if (others.empty()) continue;
    const CompactionVerdict verdict = compare_compaction(self, own, others, context_.logger);
    if (!verdict.corrupt.empty()) co_await handle_mismatch(verdict.corrupt, own, others);
    if (verdict.kind == CompactionVerdict::Kind::kEqual) checked_ = own.hash_revision;
    if (verdict.kind != CompactionVerdict::Kind::kUnsettled) break;
  }
  context_.logger.info("finished compaction hash check", {{"number-of-hashes-checked", count}});
}

rpc::Wait<CorruptionChecks::Hash> CorruptionChecks::hash_here(Revision revision) {
  return lane_.wait_for<Hash>([&](auto resume) { context_.node.hash_kv(revision, 0, std::move(resume)); });
}

node::PeerRequest CorruptionChecks::request_for(const std::vector<std::string>& urls,
                                                Revision revision) const {
  return {.urls = urls,
          .target = kHashKvPath,
          .fields = hash_kv_fields(lane_.status().cluster_id),
          .body = hash_kv_request(revision),
          .timeout = std::chrono::nanoseconds(context_.options.request_timeout_ns)};
}

// It asks all members at once.
rpc::Task<std::vector<MemberHash>> CorruptionChecks::ask_others(Revision revision) {
  std::vector<cluster::Member> members = context_.node.cluster()->members;
  std::erase_if(members, [&](const auto& member) { return member.id == lane_.status().member_id; });
  std::vector<rpc::Wait<node::PeerResponse>> answers;
  for (const cluster::Member& member : members)
    answers.push_back(lane_.ask_peer(request_for(member.peer_urls, revision)));
  std::vector<MemberHash> hashes;
  for (const cluster::Member& member : members) {
    const auto answer = co_await answers[hashes.size()];
    const Result<Hash> hash = answer ? read_hash_kv_answer(answer->status, answer->body) : fail(answer.error());
    if (!hash) {
      context_.logger.warn("failed hash kv request", {{"requested-revision", revision},
                                                      {"remote-peer-id", cluster::to_hex(member.id)},
                                                      {"error", text_of(hash.error())}});
    }
    hashes.push_back({member.id, member.peer_urls, hash});
  }
  co_return hashes;
}

// `suspects` are those for which etcd raises the alarm. An outvoted leader suspects the wrong ones.
// If a request to judge is lost, the next check finds the member again.
rpc::Task<> CorruptionChecks::handle_mismatch(std::vector<MemberId> suspects, const Hash& own,
                                              const std::vector<MemberHash>& others) {
  const auto view = context_.node.cluster();
  const MemberId self = lane_.status().member_id;
  const std::vector<MemberId> outvoted = find_outvoted(self, own, others, *view);
  const auto is_outvoted = [&](MemberId id) { return std::ranges::contains(outvoted, id); };
  if (is_outvoted(self) || std::ranges::all_of(suspects, is_outvoted)) {
    std::vector<cluster::Member> members = view->members;
    std::erase_if(members, [&](const cluster::Member& member) { return !is_outvoted(member.id); });
    const node::PeerRequest state{.urls = {}, .target = std::string(node::kStatePath)};
    const auto reports = co_await lane_.survey(members, state);
    if (reports && std::ranges::all_of(*reports, can_repair_itself)) {
      for (const cluster::Member& member : members) {
        context_.logger.warn("a member's hash differs from the majority; it will repair itself",
                             {{"remote-peer-id", cluster::to_hex(member.id)}, {"revision", own.hash_revision}});
        node::PeerRequest request = request_for(member.peer_urls, own.hash_revision);
        request.method = "POST";
        request.target = kJudgePath;
        (void)lane_.ask_peer(std::move(request));
      }
      co_return;
    }
  }
  for (const MemberId suspect : suspects) {
    if (concerns_only_learners(suspect, own, others, *view)) {
      context_.logger.warn("a learner's hash differs; remove it", {{"remote-peer-id", cluster::to_hex(suspect)}});
      continue;
    }
    const apply::AlarmRequest alarm{apply::AlarmAction::kActivate, suspect, cluster::AlarmType::kCorrupt};
    lane_.propose({.kind = node::RequestKind::kAlarm, .request = base::SharedBytes(apply::encode_alarm(alarm)), .done = {}});
  }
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
  lane_.tasks.post(judge_self(revision));
  return {.status = 200};
}

// The member does not take the leader's word: it asks the voters itself.
rpc::Task<> CorruptionChecks::judge_self(Revision revision) {
  if (context_.node.integrity().is_fenced() || std::exchange(is_judging_, true)) co_return;
  const Result<Hash> own = co_await hash_here(revision);
  std::vector<MemberHash> others;
  if (own) others = co_await ask_others(revision);
  is_judging_ = false;
  if (!own) co_return log_failure(own.error());
  const MemberId self = lane_.status().member_id;
  if (!std::ranges::contains(find_outvoted(self, *own, others, *context_.node.cluster()), self))
    co_return;
  context_.logger.error("state differs from the majority", {{"local-member-id", cluster::to_hex(self)},
                                                            {"revision", revision},
                                                            {"local-member-hash", own->hash}});
  context_.node.integrity().report(
      {.kind = node::Fault::Kind::kDifferentState,
       .finder = node::Finder::kHashKv,
       .detail = "HashKV differs from the majority at revision " + std::to_string(revision.value)});
}

void CorruptionChecks::log_failure(const Error& error) const {
  context_.logger.warn("failed to check hash KV", {{"error", text_of(error)}});
}

}  // namespace etcd::api
