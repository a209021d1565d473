// Proposals and membership changes (thesis 3.5, 4.1, 4.3).

#include "base/check.h"
#include "raft/codec.h"
#include "raft/core.h"
#include "raft/message_codec.h"

namespace etcd::raft {

namespace {

ProposedEntry encode_change(const std::variant<ConfChange, ConfChangeV2>& change) {
  std::string bytes;
  std::visit([&](const auto& c) { encode(c, bytes); }, change);
  EntryType type = std::holds_alternative<ConfChange>(change) ? EntryType::kConfChange : EntryType::kConfChangeV2;
  return {type, base::SharedBytes(std::move(bytes))};
}

}  // namespace

void Raft::Core::on(Propose event) {
  CHECK(!event.data.empty());
  std::vector<ProposedEntry> entries;
  entries.reserve(event.data.size());
  for (base::SharedBytes& data : event.data) entries.push_back({EntryType::kNormal, std::move(data)});
  const Term bound_term = event.is_bound ? term_ : Term(0);
  if (const auto reason = propose({std::move(entries), bound_term}, config_.id))
    out_.dropped.push_back(*reason);
}

void Raft::Core::on(ProposeConfChange event) {
  std::vector<ProposedEntry> entries;
  entries.push_back(encode_change(event.change));
  if (std::optional<DropReason> reason = propose({std::move(entries)}, config_.id))
    out_.dropped.push_back(*reason);
}

// Appends as leader or passes on as follower; else says why not.
std::optional<DropReason> Raft::Core::propose(Proposal proposal, MemberId from) {
  if (role_ == Role::kLeader) return propose_as_leader(std::move(proposal.entries));
  if (role_ != Role::kFollower || leader_ == MemberId(0)) {
    note(kInfo, "{} no leader at term {}; dropping proposal", config_.id, term_);
    return DropReason::kNoLeader;
  }
  out_.send_now.push_back({from, leader_, Term(0), std::move(proposal)});
  return std::nullopt;
}

std::optional<DropReason> Raft::Core::propose_as_leader(std::vector<ProposedEntry> entries) {
  if (!progress_of(config_.id)) return DropReason::kRemoved;
  if (leading_.transferee != MemberId(0)) {
    note(kDebug, "{} [term {}] transfer leadership to {} is in progress; dropping proposal",
         config_.id, term_, leading_.transferee);
    return DropReason::kLeaderTransfer;
  }
  LogIndex index = log_.last().next();
  for (ProposedEntry& entry : entries) {
    if (entry.type != EntryType::kNormal) check_conf_change(entry, index);
    index = index.next();
  }
  if (!append_own(std::move(entries))) return DropReason::kTooMuchUncommitted;
  broadcast_append();
  return std::nullopt;
}

// At most one change may be under way. One that comes too early, or cannot follow, is replaced by an empty entry at `index`, so that who
// proposed it sees nothing happen. (The check is against the configuration as applied here: a good guess, not the last word.)
void Raft::Core::check_conf_change(ProposedEntry& entry, LogIndex index) {
  Result<ConfChangeV2> change = decode_any_conf_change(entry.type, entry.data);
  std::string refused;
  if (!change) {
    refused = "malformed: " + change.error().detail;
  } else if (leading_.pending_conf_index > applied_) {
    refused = "possible unapplied conf change at index " +
              std::to_string(leading_.pending_conf_index.value) + " (applied to " +
              std::to_string(applied_.value) + ")";
  } else if (members_.joint() && !leaves_joint(*change)) {
    refused = "must transition out of joint config first";
  } else if (!members_.joint() && leaves_joint(*change)) {
    refused = "not in joint state; refusing empty conf change";
  } else if (is_alone() && needs_both_voters(*change)) {
    refused = "the change needs both voters";
  } else if (Result<Members> after = change_members(members_, *change, new_progress()); !after) {
    refused = after.error().detail;
  }
  if (refused.empty() || (change && !config_.validate_conf_changes)) {
    leading_.pending_conf_index = index;
    return;
  }
  note(kInfo, "{} ignoring conf change {} at config {}: {}", config_.id,
       change ? describe(*change) : "?", members_.conf, refused);
  entry = ProposedEntry{};
}

void Raft::Core::on(ApplyConfChange event) {
  // Until a leader's snapshot is installed, entries before it may still be on their way through apply; its configuration has them already.
  bool outrun = !installing_.empty();
  Result<Members> after = change_members(outrun ? *restore_members(applied_conf_, new_progress()) : members_, event.change, new_progress());
  if (after) {
    if (after->conf.voters != applied_conf_.voters || after->joint()) end_hold();
    applied_conf_ = after->conf;
    if (!outrun) switch_to(std::move(*after));
  } else {
    out_.conf_change_error = after.error().detail;
    note(kError, "{} ignored conf change {} at config {}: {}", config_.id, event.change,
         applied_conf_, after.error().detail);
  }
  out_.conf_state = applied_conf_;
}

// A new configuration may have another quorum: what waited for the old one is looked at again.
void Raft::Core::switch_to(Members members) {
  const bool knew_leader = progress_of(leader_) != nullptr;
  members_ = std::move(members);
  note(kInfo, "{} switched to configuration {}", config_.id, members_.conf);
  // A leader that was removed takes no more proposals, so this member does not wait for a timeout.
  if (knew_leader && progress_of(leader_) == nullptr) on(ReportGone{leader_});
  if (role_ != Role::kLeader) return;
  if (!members_.is_voter(config_.id)) {
    // The leader leads on until the change that removes it is committed; who may vote elects another (thesis 4.2.2).
    if (config_.step_down_on_removal) become_follower(term_, MemberId(0));
    return;
  }
  if (maybe_commit()) {
    release_postponed_reads();
    broadcast_append();
  } else {
    for (const auto& [id, progress] : members_.progress) {
      if (id != config_.id) maybe_send_append(id, false);
    }
  }
  answer_confirmed_reads();
  if (!members_.is_voter(leading_.transferee)) leading_.transferee = MemberId(0);
}

// Tried again with each Applied, as the proposal may be dropped while leadership is being handed over.
void Raft::Core::maybe_leave_joint() {
  if (!members_.conf.auto_leave || applied_ < leading_.pending_conf_index ||
      role_ != Role::kLeader) {
    return;
  }
  std::vector<ProposedEntry> leave(1, ProposedEntry{EntryType::kConfChangeV2, {}});
  if (propose_as_leader(std::move(leave))) {
    note(kDebug,
         "not initiating automatic transition out of joint configuration {}: raft proposal dropped",
         members_.conf);
  } else {
    note(kInfo, "initiating automatic transition out of joint configuration {}", members_.conf);
  }
}

}  // namespace etcd::raft
