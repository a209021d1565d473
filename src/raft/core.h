// Raft::Core: the state of one member and the rules that change it, cut by topic:
//   raft.cc        start, events in, Output out      election.cc      terms, votes, roles, ticks
//   replication.cc leader: sending, acknowledgements  follower.cc      entries, heartbeats, snapshots from a leader
//   reads.cc       ReadIndex                          reconfigure.cc   proposals and membership changes
// Private to this folder; raft.h is the interface.
#pragma once

#include <deque>
#include <optional>
#include <string>
#include <vector>

#include "base/rng.h"
#include "raft/log.h"
#include "raft/membership.h"
#include "raft/message_codec.h"
#include "raft/note.h"
#include "raft/quorum.h"
#include "raft/raft.h"
#include "raft/read_index.h"
#include "raft/writes.h"

namespace etcd::raft {

class Raft::Core {
 public:
  Core(const Config& config, Recovered recovered, Members members, base::Rng rng);

  void feed(Input input);
  bool has_output() const;
  Output flush();
  RaftStatus status() const;

 private:
  friend class Raft;
  friend class Inspector;
  enum class CampaignKind : std::uint8_t { kPreVote, kElection, kTransfer };

  // Events (raft.cc, but where their topic is).
  void on(Tick);
  void on(Propose event);
  void on(ProposeConfChange event);
  void on(Receive event);
  void on(Persisted event);
  void on(Applied event);
  void on(ApplyConfChange event);
  void on(ReadIndex event);
  void on(TransferLeadership event);
  void on(Campaign);
  void on(StepDown event);
  void on(ForgetLeader);
  void on(ReportUnreachable event);
  void on(ReportGone event);
  void on(ReportSnapshot event);
  void on(SnapshotTaken event);
  void on(Compact event);
  void on(Hold event);
  bool has_batch() const;
  LogIndex last_applicable() const;
  LogIndex next_handout() const;
  void flush_persist(Output& out);
  void flush_committed(Output& out);

  // Messages: first the sender and the term, then by role.
  bool is_plausible(const Message& message);
  // Both settle what the message's term says; false if the message is dealt with by that.
  bool settle_higher_term(const Message& message);
  void answer_lower_term(const Message& message);
  void dispatch(Message message);
  bool is_for_another_leader(const Proposal& proposal) const;
  void dispatch_as_leader(Message message);
  void dispatch_as_candidate(Message message);
  void dispatch_as_follower(Message message);

  // election.cc
  void tick_follower();
  void tick_leader();
  void check_quorum();
  bool disk_is_stalled() const;
  void step_down();
  void reset(Term term);
  void become_follower(Term term, MemberId leader);
  void become_pre_candidate();
  void become_candidate();
  void become_leader();
  void hup(CampaignKind kind);
  void campaign(CampaignKind kind);
  bool can_be_leader() const;
  bool in_lease() const;
  void handle_vote_request(const Message& message, const VoteRequest& request);
  void poll(MemberId from, VoteKind kind, bool granted);
  void handle_transfer(MemberId to);

  // replication.cc
  bool append_own(std::vector<ProposedEntry> entries);
  bool maybe_commit();
  void broadcast_append();
  void broadcast_heartbeat();
  void send_append(MemberId to) { maybe_send_append(to, true); }
  bool maybe_send_append(MemberId to, bool if_empty);
  bool maybe_send_snapshot(MemberId to, Progress& progress);
  void handle_accepted(MemberId from, Progress& progress, LogIndex match);
  void handle_rejected(MemberId from, Progress& progress, const AppendRejected& rejected);
  void handle_heartbeat_response(MemberId from, Progress& progress, const HeartbeatResponse& response);
  void own_log_persisted();

  // follower.cc
  void handle_append(MemberId from, const AppendRequest& request);
  void append_from_leader(const AppendRequest& request);
  void handle_heartbeat(MemberId from, const Heartbeat& heartbeat);
  void handle_snapshot(MemberId from, const InstallSnapshot& message);
  bool restore(const Snapshot& snapshot);
  bool commit_to(LogIndex index);

  // reads.cc
  void handle_read(ReadRequest request);
  void confirm_reads();
  void answer_confirmed_reads();
  void answer_read(const ReadRequest& request, LogIndex index);
  void drop_reads();
  void release_postponed_reads();
  bool committed_in_own_term() const;
  bool is_confirmed_by_asking(MemberId asker) const;

  // reconfigure.cc
  std::optional<DropReason> propose(Proposal proposal, MemberId from);
  std::optional<DropReason> propose_as_leader(std::vector<ProposedEntry> entries);
  void check_conf_change(ProposedEntry& entry, LogIndex index);
  void switch_to(Members members);
  void maybe_leave_joint();

  // hold.cc
  bool is_alone() const;
  const ConfState& quorum_conf() const;
  bool is_own_quorum() const;
  bool needs_both_voters(const ConfChangeV2& change) const;
  bool log_needs_both_voters() const;
  void act_alone();
  void end_hold();

  void send(MemberId to, MessageBody body) { send_at(term_, to, std::move(body)); }
  void send_at(Term term, MemberId to, MessageBody body);
  void send_after_persist(Term term, MemberId to, MessageBody body);
  Progress* progress_of(MemberId id);
  NewProgress new_progress() const;
  ProgressStatus progress_status(MemberId id) const;

  // Adds a line to Output::notes; `pattern` has a {} for each value (note.h).
  using enum NoteLevel;
  template <typename... Values>
  void note(NoteLevel level, NotePattern<std::type_identity_t<Values>...> pattern,
            const Values&... values) {
    if (level == NoteLevel::kDebug && !config_.debug_notes) return;
    out_.notes.push_back({level, note_text<Values...>(pattern, values...)});
  }

  const Config config_;
  base::Rng rng_;

  // What is persisted, and what of it has been handed over.
  Term term_;
  MemberId vote_;
  LogIndex committed_;
  HardState handed_state_;
  Log log_;
  Writes writes_;
  std::optional<OwnVote> own_vote_;        // goes with the next batch
  std::vector<Message> after_persist_;     // go with the next batch
  bool hand_over_snapshot_ = false;        // snapshot_ goes with the next batch
  std::uint64_t ticks_ = 0;

  // Applying.
  LogIndex applying_;
  LogIndex applied_;
  std::uint64_t applying_weight_ = 0;  // of the entries in (applied_, applying_]
  Snapshot snapshot_;                  // the last one taken, installed or recovered
  // Snapshots from a leader that are not Applied yet. Meanwhile members_ is the newest one's configuration already, and applied_conf_ follows
  // the entries and snapshots that apply reaches one after the other.
  struct Install {
    LogIndex index;
    ConfState conf;
  };
  std::deque<Install> installing_;
  ConfState applied_conf_;

  // Role.
  Role role_ = Role::kFollower;
  MemberId leader_;
  SoftState reported_;
  Votes votes_;
  std::uint32_t election_elapsed_ = 0;  // ticks since the election timer was reset
  std::uint64_t succession_tick_ = 0;   // campaign at this tick, as the leader is gone; 0: never
  std::uint64_t abstains_until_tick_ = 0;  // See StepDown.
  std::uint32_t election_timeout_ = 0;  // drawn anew with each reset

  Members members_;  // their progress counts only on a leader
  std::uint64_t voters_version_ = 0;
  std::optional<ConfState> held_;  // While the member holds: this member as the only voter.

  // The fields that only a leader changes. reset() empties them with each new term or role.
  struct Leading {
    std::uint32_t heartbeat_elapsed = 0;  // ticks since the last heartbeats
    MemberId transferee;                  // leadership is being handed to this member; 0: to none
    LogIndex pending_conf_index;          // until it is applied, no membership change may follow
    std::uint64_t uncommitted_bytes = 0;  // payload proposed and not yet handed out to apply
    ReadQueue reads;                      // wait for a quorum's confirmation
    std::vector<ReadRequest> postponed_reads;  // wait for the first commit of this term
    bool confirm_reads = false;                // reads have come in since the last flush
  };
  Leading leading_;

  bool halted_ = false;  // Output::fatal was given: nothing more is taken in
  Output out_;
};

}  // namespace etcd::raft
