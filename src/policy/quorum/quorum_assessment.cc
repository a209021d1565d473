#include "policy/quorum/quorum_assessment.h"

#include <algorithm>
#include <string>

#include "base/check.h"
#include "datadir/stored_state.h"
#include "raft/codec.h"

namespace etcd::policy {

Result<Survivors> describe_stopped_member(const bolt::ReadTx& db, const wal::LogContents& log,
                                          Result<cluster::V2Store> v2_store) {
  TRY_ASSIGN(auto state, datadir::StoredState::open(db));
  TRY(state.take_wal(log, std::move(v2_store)));
  if (!state.is_continued()) return fail(Errc::kInvalid, "the database is ahead of the WAL");
  TRY(state.replay(datadir::StoredState::Until::kCommitted));
  Survivors survivors{.cluster = log.metadata.cluster,
                      .self = log.metadata.member,
                      .applied = state.machine().applied(),
                      .revision = state.machine().store().revision()};
  const auto view = state.machine().cluster_view();
  for (const cluster::Member& member : view->members)
    survivors.members.push_back({.member = member});
  if (std::ranges::binary_search(view->removed, survivors.self))
    survivors.members.push_back({.member = {.id = survivors.self}, .is_removed = true});
  for (Survivor& one : survivors.members) {
    if (one.member.id != survivors.self) continue;
    one.answer = Survivor::Answer::kLog;
    one.last = {log.last_term(), log.last_index()};
    one.term = log.hard_state.term;
  }
  return survivors;
}

Result<QuorumVerdict> assess(const Survivors& survivors, const wal::LogContents& log,
                             std::uint64_t max_apply_lag) {
  const Survivor* const own = survivors.own();
  const LastEntry last{log.last_term(), log.last_index()};
  if (log.metadata != wal::Metadata{survivors.self, survivors.cluster} ||
      (own != nullptr && own->last != last)) {
    return fail(Errc::kInvalid, "the WAL is not the one that the server writes, or it is growing");
  }
  const auto is_recent = [&](LogIndex index) {
    return last.index.value - index.value < max_apply_lag;
  };
  RecentChanges recent{
      .applied = survivors.applied,
      .is_complete = log.begin.index == LogIndex(0) || !is_recent(log.begin.index)};
  for (const raft::Entry& entry : log.entries) {
    const bool is_settled = entry.index <= survivors.applied && !is_recent(entry.index);
    if (entry.type == raft::EntryType::kNormal || is_settled) continue;
    const auto change = raft::decode_conf_change(entry.data);
    if (!change) return fail(Errc::kCorrupt, "a membership change in the WAL cannot be read");
    recent.changes.push_back({{entry.term, entry.index}, change->type, change->node_id});
  }
  return judge_survivor(survivors.self, survivors.members, recent);
}

RecoveryOrder order_for(const Survivors& survivors, const QuorumVerdict& verdict, WallTime now) {
  CHECK(!verdict.is_refusal() && survivors.own() != nullptr, survivors.self);
  // Even a proof does not exclude that a missing member has continued alone.
  RecoveryOrder order{.cluster = survivors.cluster,
                      .member = survivors.self,
                      .last = survivors.own()->last,
                      .given = now,
                      .may_lose_writes = true};
  for (const Survivor& one : survivors.members) {
    if (one.has_data() && one.member.id != survivors.self) order.witnesses.push_back(one.member.id);
  }
  // The server of a removed member does not run long enough to ask the others again.
  if (survivors.own()->is_removed) {
    order.step = RecoveryOrder::Step::kConfirmed;
    order.confirmed = now;
    order.highest_term = std::ranges::max(survivors.members, {}, &Survivor::term).term;
  }
  return order;
}

}  // namespace etcd::policy
