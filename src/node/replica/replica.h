// Replica: the stage that owns the raft core. Each step feeds the messages of the inbox to raft,
// and hands raft's output to disk, peers and apply in the order that raft/output.h demands.
//
// Owner: the replica's thread (any single thread that calls step()). Other threads send messages to
// its inbox.
// ProposalQueue, LeaderContact, LeaderTransfers and ReadBarrier keep the state of all that waits.
// Invariants:
// - During an Outage, clients' reads, and their proposals that have not left, are sent away.
// - Proposals wait while there is no leader, or the leader was removed or hands over.
// - The leader feeds one membership change at a time. Of two changes of the voters, it refuses the
//   second, which may leave no quorum after the first.
// - A member that stood still, or heard neither a quorum nor its leader for a while, proposes again
//   once a quorum has answered it and it has applied all committed entries.
// - While a snapshot is on its way to a member, the entries that follow it stay in memory, within
//   the limits of CatchUps and of the memory budget.
#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <limits>
#include <set>
#include <vector>

#include "base/log.h"
#include "node/board.h"
#include "node/inboxes.h"
#include "node/progress/leadership.h"
#include "node/read_barrier.h"
#include "node/replica/catch_ups.h"
#include "node/replica/heartbeat_pace.h"
#include "node/replica/leader_contact.h"
#include "node/replica/leader_transfers.h"
#include "node/replica/proposal_queue.h"
#include "node/replica/read_replicas.h"
#include "node/transport.h"
#include "node/waiters.h"
#include "raft/raft.h"

namespace etcd::node {

class Replica {
 public:
  struct Options {
    std::int64_t tick_ns = 100'000'000;  // one raft tick: the heartbeat interval
    // If a leader does not run for so long, another one may have been elected. Must be below an
    // election timeout.
    std::int64_t standstill_ns = 500'000'000;
    std::uint64_t first_question = 0;  // see ReadBarrier
    // The member's own reads wait for a leader until there has been none for so long. Later reads
    // are refused, so that health checks get a quick answer.
    std::int64_t leaderless_patience_ns = 3'000'000'000;
    // But each read waits at least this long: the network may have been repaired a moment ago.
    std::int64_t least_read_wait_ns = 0;
    // After so long without a leader, an election should have ended: the member cannot serve.
    std::int64_t leaderless_outage_ns = 2'000'000'000;
    // Ticks that are left out of the first wait for a leader, once other members answer: etcd's
    // --initial-election-tick-advance.
    std::uint32_t skipped_ticks = 0;
    Leadership::Options leadership = {};
  };
  struct Outlets {
    Inboxes& inboxes;
    Transport& transport;
    Waiters& waiters;
    // Returns how many other members answer. Called while there are ticks to skip.
    std::function<std::size_t()> others_answering = {};
    // Returns how much time the clock has left out, see base/running_clock.h.
    std::function<std::int64_t()> paused_ns = [] { return 0; };
    // Asks the members for their progress, and sends Surveyed to the replica, once.
    std::function<void(const Leadership::Questions&)> survey = [](const auto&) {};
    std::function<void()> propose_nothing = [] {};
    std::function<void()> on_mtu_handover = [] {};  // See Leadership::Dependencies.
  };

  Replica(raft::Raft raft, const Options& options, Outlets outlets, Board& board,
          base::Logger& logger);

  // Handles the inbox, and what is due by now. Returns when to call again if nothing arrives. Never
  // blocks.
  std::int64_t step(std::int64_t now_ns);
  // Answers every read and leader transfer that waits with kStopped.
  void stop();

  raft::RaftStatus raft_status() const { return raft_.status(); }
  // See Leadership::describe().
  MemberState describe(const raft::RaftStatus& raft) const { return leadership_.describe(raft); }
  // See Leadership::successors().
  std::vector<MemberId> successors(const raft::RaftStatus& raft,
                                   const std::vector<MemberReport>& reports) const {
    return leadership_.successors(raft, reports);
  }

 private:
  using Duration = std::chrono::nanoseconds;

  Duration now() const { return Duration(now_ns_); }
  void tick();
  void look_for_standstill();
  Duration silence();
  void look_for_others();
  void note_contact();
  void send_clients_away();
  void look_for_leader();
  void doubt();
  bool is_unsure() const { return contact_.is_unsure(); }
  bool takes_proposals() const { return raft_.takes_proposals() && !is_unsure(); }
  void take_in(ReplicaInput& input);
  void apply_membership(raft::ApplyConfChange change);
  bool takes_forwarded_proposals() const;
  bool takes_forwarded(const raft::Proposal& proposal) const;
  void note_heard(MemberId from);
  void set_hold(SetHold& request);
  void receive(raft::Receive received);
  void shorten_first_wait();
  void feed_proposals();
  void feed_forwarded();
  ProposalQueue::Binding binding_for_clients() const;
  void feed(std::vector<Proposed> proposals, ProposalQueue::Binding binding);
  bool waits_for_disk_space(std::size_t entry_bytes, std::size_t fed_bytes) const;
  void feed_membership_changes();
  void carry_out_all();
  bool is_too_much(const raft::Message& message);
  std::size_t db_bytes() const;
  void admit_as_leader();
  void carry_out(raft::Output output);
  void send(std::vector<raft::Message> messages);
  void send_db(MemberId to);
  void note_heartbeat(MemberId to);
  void compact();
  void take_note(const raft::Note& note);
  void on_soft_state(const raft::SoftState& state);
  void on_conf_state(const raft::ConfState& state);
  void on_applied(LogIndex index);
  void begin_transfer(TransferLeader transfer);
  void watch_progress();
  void take_answers(const Surveyed& surveyed);
  void time_disk();
  void transfer_to(MemberId to);
  void ask_for_readers();
  void log_slow_read();
  void log_failed_read();
  void report_reads(const ReadBarrier::Counts& before);
  void publish();

  raft::Raft raft_;
  const MemberId id_;
  Options options_;
  Outlets outlets_;
  Board& board_;
  base::Logger& logger_;
  std::vector<ReplicaInput> drained_;
  ProposalQueue proposals_;
  LeaderContact contact_;
  LeaderTransfers transfers_{id_, logger_};

  std::int64_t now_ns_ = 0;  // of this step
  std::int64_t next_tick_ns_ = 0;
  HeartbeatPace pace_;
  Leadership leadership_;
  std::uint64_t commit_questions_ = options_.first_question;
  std::int64_t first_wait_ends_ns_ = 0;
  ReadBarrier barrier_;
  MemberId asked_leader_;               // got the barrier's last question
  std::int64_t reads_reported_ns_ = 0;  // when the log last said that reads wait for a leader
  bool ignores_partner_ = false;
  std::set<MemberId> sending_db_;             // These repairing members are getting the db.
  CatchUps catch_ups_;
  ReadReplicas read_replicas_;
  base::MemoryCharge log_charge_{board_.memory, base::MemoryKind::kRaftLog};
  LogIndex compact_to_;  // entries up to here may go when no member is being caught up
  LogIndex applied_;
  // The last entry that arrived while a snapshot was installed; 0 once the db has all up to it.
  LogIndex behind_snapshot_;
  bool only_voter_ = false;
  MemberId removed_leader_;  // the last one that was removed while this member followed it
  Term led_term_;            // the term this member leads in, 0 if it does not
  // If applied_ is above this index, an entry of that term is applied.
  LogIndex led_from_;
};

}  // namespace etcd::node
