// The steps of raft, as in src/raft. The witness enters only through is_quorum().
#include <algorithm>
#include <utility>

#include "steps.h"

namespace etcd::model {

namespace {

bool is_older(const Log& log, const Log& other) {
  return std::pair(log.last_term(), log.size) < std::pair(other.last_term(), other.size);
}

}  // namespace

void Steps::campaign() {
  const int pending = me_.pending_change();
  const bool is_two_changes_behind = pending > 0 && me_.log.next_change(pending) > 0;
  if (me_.leads() || me_.term >= options_.terms || !(voters() & bit(id_)) || is_two_changes_behind)
    return;
  step("@ campaigns in term #", me_.term + 1, [&](Member& me) {
    become_follower(me, me.term + 1);
    me.role = Role::kCandidate;
    me.has_voted = true;
    me.votes = bit(id_);
    me.durable = me.log.size;
  });
}

void Steps::vote() {
  for (int id = 0; id < options_.members; ++id) {
    const Member& other = from_.members[id];
    if (other.term > me_.term)
      step("@ hears of term #", other.term, [&](Member& me) { become_follower(me, other.term); });
    const bool is_asked = other.role == Role::kCandidate && (voters_of(other, options_) & bit(id_));
    const bool is_free = other.term > me_.term || (other.term == me_.term && !me_.has_voted);
    if (!is_asked || !is_free || is_older(other.log, me_.log)) continue;
    step("@ votes for $", id, [&](Member& me) {
      become_follower(me, other.term);
      me.has_voted = true;
      me.durable = me.log.size;
      next_.members[id].votes |= bit(id_);
    });
  }
}

void Steps::change_role() {
  if (me_.role == Role::kCandidate && is_quorum(from_, id_, me_.votes, options_)) {
    step("@ leads term #", me_.term, [&](Member& me) {
      if (next_.led_terms & bit(me.term)) violation_ = "two leaders in a term";
      next_.led_terms |= bit(me.term);
      me.role = Role::kLeader;
      me.votes = 0;
    });
  }
  if (me_.role != Role::kFollower)
    step("@ steps down", 0, [](Member& me) { become_follower(me, me.term); });
}

void Steps::receive_entries() {
  if (me_.durable < me_.log.size)
    step("@ syncs entry #", me_.durable + 1, [](Member& me) { ++me.durable; });
  for (int term = me_.term; term <= options_.terms; ++term) {
    const Sent& sent = from_.sent[term];
    const int common = me_.log.common_prefix(sent.log);
    if (common >= sent.reach[id_]) continue;
    step("@ receives entry #", common + 1, [&](Member& me) {
      become_follower(me, term);
      me.log = sent.log;
      me.log.truncate(common + 1);
      me.durable = std::min<int>(me.durable, common);
    });
  }
}

void Steps::append_and_commit() {
  if (!me_.leads()) return;
  if (me_.log.size < options_.log)
    step("@ appends entry #", me_.log.size + 1, [](Member& me) { me.log.append(me.term); });
  const Log& committed = from_.committed;
  const bool counts_unsynced = options_.has(Bug::kCountsUnsyncedEntries) && me_.holds;
  for (int index = me_.commit + 1; index <= me_.log.size; ++index) {
    int copies = me_.durable >= index || counts_unsynced ? bit(id_) : 0;
    for (int id = 0; id < options_.members; ++id) {
      if (me_.match[id] >= index) copies |= bit(id);
    }
    if (term_of(me_.log.at(index)) != me_.term || !is_quorum(from_, id_, copies, options_))
      continue;
    step("@ commits entry #", index, [&](Member& me) {
      me.commit = index;
      if (me.log.common_prefix(committed) < std::min<int>(index, committed.size))
        violation_ = "two entries committed at one index";
      if (index <= committed.size) return;
      next_.committed = me.log;
      next_.committed.truncate(index);
    });
  }
}

// As in etcd, a change counts once it is applied, and a crash before the flush undoes that.
void Steps::apply_change() {
  const int pending = me_.pending_change();
  const int commit = me_.leads() ? me_.commit : me_.log.common_prefix(from_.committed);
  if (pending > 0 && pending <= std::min<int>(commit, me_.durable) &&
      me_.role != Role::kCandidate) {
    step("@ applies the change at #", pending, [&](Member& me) {
      me.applied = pending;
      if (!options_.has(Bug::kOutlastsAChangeOfVoters)) take_ticket(next_, id_, 0, options_);
    });
  }
  if (me_.flushed < me_.applied) step("@ flushes", 0, [](Member& me) { me.flushed = me.applied; });
}

void Steps::propose_change() {
  if (!me_.leads() || !(voters() & bit(id_)) || me_.pending_change() > 0) return;
  if (me_.commit == 0 && me_.term > 1) return;
  if (me_.log.size == options_.log) return;
  if (std::ranges::count_if(me_.log.entries, voters_in) >= options_.changes) return;
  for (int id = 0; id < options_.members; ++id) {
    const int after = voters() ^ bit(id);
    if (after == 0 || (removed_by(me_, options_) & bit(id))) continue;
    step(after & bit(id) ? "@ proposes to promote $" : "@ proposes to remove $", id,
         [&](Member& me) { me.log.append(make_entry(me.term, after)); });
  }
}

}  // namespace etcd::model
