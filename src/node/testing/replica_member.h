// A replica for tests, as one of three members.
#pragma once

#include <cstdint>
#include <limits>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "base/testing/kept_lines.h"
#include "node/replica/replica.h"
#include "node/testing/single_node.h"

namespace etcd::node::testing {

// One of three members. The test plays the others, the disk and the apply stage.
struct Member {
  struct CountedTransport : Transport {
    void send(std::vector<raft::Message> messages) override {
      sent += messages.size();
      for (const raft::Message& message : messages) {
        if (const auto* proposal = std::get_if<raft::Proposal>(&message.body)) {
          proposed += proposal->entries.size();
          proposals.push_back(*proposal);
        }
        if (const auto* question = std::get_if<raft::ReadIndexRequest>(&message.body))
          questions.push_back({message.to, question->context});
        if (const auto* append = std::get_if<raft::AppendRequest>(&message.body))
          entry_bytes[message.to.value] += raft::payload_bytes(append->entries);
        last[message.to.value] = message.body;
      }
    }
    void send_snapshot(OutgoingSnapshot) override {}
    void members_changed(std::shared_ptr<const cluster::View>) override {}
    Link link(MemberId) const override { return {.takes_bound_proposals = takes_bound_proposals}; }
    bool takes_bound_proposals = true;
    std::vector<raft::Proposal> proposals;
    std::size_t sent = 0;
    std::size_t proposed = 0;  // entries that the leader was asked to take
    std::vector<std::pair<MemberId, base::SharedBytes>> questions;
    std::map<std::uint64_t, raft::MessageBody> last;   // to each member
    std::map<std::uint64_t, std::size_t> entry_bytes;  // to each member
  };

  explicit Member(Replica::Options replica_options = {}) : options(replica_options) {
    logger.on_fatal([] { throw ProcessEnded(); });
  }

  static raft::Raft make_raft() {
    raft::Recovered recovered;
    recovered.hard_state = {Term(1), MemberId(0), LogIndex(1)};
    recovered.conf_state.voters = {MemberId(1), MemberId(2), MemberId(3)};
    recovered.snapshot.metadata = {recovered.conf_state, LogIndex(1), Term(1)};
    recovered.applied = LogIndex(1);
    return *raft::Raft::create(raft_config(NodeOptions(), MemberId(1)), std::move(recovered),
                               base::Rng(1));
  }

  void receive(std::uint64_t from, std::uint64_t term, raft::MessageBody body) {
    inboxes.replica.push(raft::Receive{{MemberId(from), MemberId(1), Term(term), std::move(body)}});
  }

  // Steps the replica, and reports everything durable that it wants to be written.
  void step_durably() {
    replica.step(1);
    inboxes.replica.push(raft::Persisted{outcome().last_batch});
    replica.step(1);
  }

  std::uint64_t term() const { return replica.raft_status().term.value; }
  std::uint64_t last() const { return replica.raft_status().last.value; }

  // Elects this member in the next term. Member 2 confirms the first entry of that term. The first
  // call gives term 2 and index 2.
  void lead() {
    receive(2, term(), raft::TimeoutNow{});
    step_durably();
    receive(2, term(), raft::VoteResponse{raft::VoteKind::kVote, true});
    step_durably();
    commit(last());
  }

  // Answers the questions as their leader, which has committed nothing that this member lacks.
  void answer_questions(std::uint64_t leader, std::uint64_t term) {
    for (const auto& [to, context] : transport.questions) {
      if (to == MemberId(leader))
        receive(leader, term, raft::ReadIndexResponse{LogIndex(1), context});
    }
  }

  void commit(std::uint64_t index) {
    receive(2, term(), raft::AppendAccepted{LogIndex(index)});
    replica.step(1);
    inboxes.replica.push(raft::Applied{LogIndex(index)});
    replica.step(1);
  }

  void propose(std::uint64_t id, std::int64_t deadline_ns,
               const base::SharedBytes& entry = base::SharedBytes(std::string("entry"))) {
    ProposedBatch batch;
    batch.entries.push_back({.entry = entry, .id = id, .deadline_ns = deadline_ns});
    inboxes.replica.push(std::move(batch));
  }

  // The db holds the state at `index`, and the log may forget the entries up to there.
  void take_snapshot(std::uint64_t index) {
    raft::Snapshot snapshot;
    snapshot.metadata = {replica.raft_status().conf_state, LogIndex(index), Term(2)};
    inboxes.replica.push(SnapshotMade{std::move(snapshot), LogIndex(index)});
    replica.step(1);
  }

  // What the replica has sent to the other stages so far.
  struct Outcome {
    std::size_t writes = 0;
    std::uint64_t last_batch = 0;
    std::size_t snapshots = 0;
    std::size_t rejected = 0;  // proposals
  };
  const Outcome& outcome() {
    std::vector<DiskInput> to_disk;
    inboxes.disk.drain(to_disk);
    outcome_.writes += to_disk.size();
    if (!to_disk.empty()) outcome_.last_batch = std::get<raft::PersistBatch>(to_disk.back()).number;
    std::vector<ApplyInput> to_apply;
    inboxes.apply.drain(to_apply);
    for (const ApplyInput& input : to_apply) {
      outcome_.snapshots += std::holds_alternative<SendSnapshot>(input) ? 1 : 0;
      const auto* rejected = std::get_if<Rejected>(&input);
      if (rejected != nullptr) outcome_.rejected += rejected->ids.size();
    }
    return outcome_;
  }

  void wait_for(const std::vector<std::uint64_t>& proposals) {
    std::vector<Waiters::Waiter> callers;
    for (const std::uint64_t id : proposals) {
      callers.push_back(
          {.id = id, .deadline_ns = kNever, .done = [](const Result<base::Rope>&) {}});
    }
    waiters.add(callers);
  }

  // The outcome of a read.
  struct Read {
    int calls = 0;
    Status outcome;
  };
  void read(Read& read, std::int64_t deadline_ns = kNever) {
    inboxes.replica.push(
        ReadBarrier::Reader{.deadline_ns = deadline_ns, .done = [&read](Status outcome) {
                              ++read.calls;
                              read.outcome = std::move(outcome);
                            }});
  }
  static constexpr std::int64_t kNever = std::numeric_limits<std::int64_t>::max();

  ManualClock clock;
  std::shared_ptr<base::KeptLines> log = std::make_shared<base::KeptLines>();
  base::Logger logger{log, base::LogLevel::kInfo, base::LogFormat::kJson, clock};
  Board board;
  Wakeup wakeup;
  Wakeup disk_wakeup;
  Inboxes inboxes{{wakeup, wakeup, disk_wakeup, wakeup, wakeup}};
  CountedTransport transport;
  std::size_t answering = 0;  // other members
  std::int64_t paused_ns = 0;
  Waiters waiters;
  Replica::Options options;
  Replica replica{make_raft(), options,
                  Replica::Outlets{.inboxes = inboxes,
                                   .transport = transport,
                                   .waiters = waiters,
                                   .others_answering = [this] { return answering; },
                                   .paused_ns = [this] { return paused_ns; }},
                  board, logger};

 private:
  Outcome outcome_;
};

}  // namespace etcd::node::testing
