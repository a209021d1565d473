// ApplyStage: all work of the apply thread. Committed entries change the replicated state. Once for
// each batch the new state is published to readers, and only then do the callers that wait for it
// get their answers: so they find it in every later read.
//
// Owner: the apply thread, which alone uses the state machine. It never waits for the disk.
// Invariants: published state never goes back: a leader's snapshot whose entries the state has
// already only moves the log position. Raft's applied index is the machine's log_position().
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <vector>

#include "apply/state_machine.h"
#include "base/clock.h"
#include "base/log.h"
#include "node/applying/checkpoints.h"
#include "node/applying/compactions.h"
#include "node/applying/hashes.h"
#include "node/board.h"
#include "node/contact.h"
#include "node/duties/duties.h"
#include "node/duties/lease_desk.h"
#include "node/inboxes.h"
#include "node/maintenance/index_keeper.h"
#include "node/maintenance/index_verifier.h"
#include "node/metrics.h"
#include "node/transport.h"
#include "node/view_signals.h"
#include "node/waiters.h"

namespace etcd::node {

class ApplyStage {
 public:
  struct Options {
    Checkpoints::Options checkpoints;
    std::int64_t quota_bytes = 0;              // for a log line alone
    std::int64_t warn_apply_ns = 100'000'000;  // --warning-apply-duration: logs slower requests
    std::size_t background_keys = 1'000;       // --compaction-batch-limit, of one step
    std::int64_t background_pause_ns = 10'000'000;  // --compaction-sleep-interval: between steps

    apply::DeltaSink* archive = nullptr;  // see Checkpoints::Parts

    // LocalNode fills in the rest.
    MemberId member = {};  // this one
    // The last entry of the log at the start: an earlier run may have applied all up to it.
    LogIndex found_in_log = {};
    LogIndex snapshot_index = {};  // of the newest raft snapshot on disk
    std::int64_t election_ns = 1'000'000'000;
    LeaseDesk::Options leases = {};
    Duties::Options duties = {};
    ApplyMetrics metrics = {};
  };
  // All must outlive the stage.
  struct Parts {
    apply::StateMachine& machine;
    Inboxes& inboxes;
    Transport& transport;
    Waiters& waiters;
    ViewSignals& signals;
    Hashes& hashes;
    IndexKeeper& index;
    IndexVerifier& verifier;
    const Contact& contact;
    Board& board;
    base::Clock& clock;  // for durations alone
    base::Logger& logger;
  };

  // Duties propose through `proposer`. `ready` runs once, when the member's name and addresses are
  // in the cluster's state.
  ApplyStage(const Options& options, std::unique_ptr<Proposer> proposer,
             std::function<void()> ready, const Parts& parts);

  // In this order: inbox, publishing and answers, background work of compactions, installation or
  // flush, finished compactions, answers about leases, duties, proposals that took too long.
  // Returns when to call again if nothing arrives.
  std::int64_t step(std::int64_t now_ns);

  // `listener` gets each change of the tokens before the callers that wait for those entries get
  // their answers. Set before the first step.
  void on_token_events(std::function<void(const auth::TokenEvent&)> listener) {
    token_listener_ = std::move(listener);
  }
  void on_lease_expired(ExpiryListener listener) { duties_.on_lease_expired(std::move(listener)); }
  void on_member_changed(MemberListener listener) { member_listener_ = std::move(listener); }
  // A flush or an installation is under way.
  bool is_flushing() const { return checkpoints_.is_flushing(); }
  // At the end, when is_flushing() is false: flushes what is not in the db yet; false if there is
  // nothing to flush.
  bool start_last_flush(std::int64_t now_ns);

 private:
  struct Answer {
    ProposeCallback done;
    Result<base::Rope> response;
  };

  Duties::Options duties_options(Duties::Options options) const;
  void take_in(ApplyInput& input, std::int64_t now_ns);
  void apply_entries(const raft::Entries& entries, std::int64_t now_ns);
  void apply_one(const raft::Entry& entry, ProposeCallback waiter, base::RequestProgress* progress,
                 std::int64_t now_ns);
  void note_digest();
  void report_skipped_write(const std::string& request, std::int64_t now_ns);
  void report_learner_over_quota(std::int64_t now_ns);
  void raise_no_space(std::optional<apply::Reply> reply, ProposeCallback waiter);
  void on_conf_change(apply::ConfChangeOutcome& outcome, ProposeCallback waiter);
  void report_member_change(const raft::Entry& entry, const apply::ConfChangeOutcome& outcome);
  void measure(const raft::Entry& entry, const apply::Applied& applied);
  void follow_db(const DbMoved& moved);
  void reject(const Rejected& rejected);
  void stop();

  void publish_and_answer();
  void publish_cluster();
  void publish_auth();
  void look_for_strangers();
  std::int64_t work_in_background(std::int64_t now_ns);
  void step_compaction();
  Checkpoints::Pace pace() const;
  std::int64_t do_duties(std::int64_t now_ns);
  std::int64_t expire_proposals(std::int64_t now_ns);
  Error why_late(std::int64_t asked_ns) const;

  Options options_;
  Parts parts_;
  apply::StateMachine& machine_;
  Board& board_;
  base::MemoryCharge tail_charge_{board_.memory, base::MemoryKind::kTail};
  base::Logger& logger_;
  std::vector<ApplyInput> drained_;
  std::function<void(const auth::TokenEvent&)> token_listener_ = [](const auth::TokenEvent&) {};
  MemberListener member_listener_ = [](const apply::ChangedMember&) {};

  std::vector<Answer> answers_;  // of this batch, until it is published
  bool unpublished_ = false;
  bool stopped_ = false;
  std::int64_t v2_warning_ns_ = 0;
  std::int64_t quota_warning_ns_ = 0;
  bool looks_for_strangers_ = true;  // until the log has come to the state's index
  std::int64_t measured_ns_ = 0;     // when the last request had been applied, or the batch began
  std::int64_t committed_ns_ = 0;    // when the next entries in the inbox were committed
  std::vector<base::RequestProgress*> progress_;  // for each entry of the batch, or null
  LogIndex reported_;                // the index of the last raft::Applied
  std::shared_ptr<const ClusterView> announced_cluster_;
  std::int64_t next_background_ns_ = 0;
  bool background_left_ = false;  // of compactions
  std::int64_t duties_at_ns_ = 0;
  std::int64_t expire_at_ns_ = 0;

  Checkpoints checkpoints_;
  Compactions compactions_;
  Duties duties_;
  LeaseDesk lease_desk_;
};

}  // namespace etcd::node
