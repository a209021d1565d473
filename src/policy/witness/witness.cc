#include "policy/witness/witness.h"

#include <span>
#include <utility>

namespace etcd::policy {

namespace {

using Standing = OwnTicket::Standing;

}  // namespace

Witness::Witness(const RunningMember& member, TicketRetirement& retirement)
    : member_(member), own_(member, storage_, retirement) {
  member_.jobs.post([this] { tick(); });
}

void Witness::tick() {
  if (looks_ == 0) look();
  const int parts = pairing_.is_under_way() ? 50 : 10;
  member_.jobs.after(member_.election_timeout / parts, [this] { tick(); });
}

void Witness::look() {
  ++looks_;
  own_.look([this](const PairView& view) {
    --looks_;
    step(view);
  });
}

void Witness::step(const PairView& view) {
  partner_ = view.partner;
  own_.follow_voters(view);
  admission_.step(view);
  if (is_stopping_) absence_.end_probation();
  absence_.observe(view, member_.jobs.now());
  if (own_.set_wants_alone(absence_.wants_alone())) look();
  if (view.partner != MemberId(0)) {
    claim_if_needed();
    own_.read_if_due();
    storage_.test_if_due(view.partner);
  }
  pairing_.step(view, absence_.is_in_step() && !absence_.wants_alone() && !view.raft.is_alone);
  publish(view);
}

bool Witness::is_healthy() const {
  const node::Board& board = member_.board;
  const node::Stall stall = board.stall.load();
  return board.integrity.condition() == node::Condition::kSound && !board.disk.is_full.load() &&
         stall != node::Stall::kDbStalled && stall != node::Stall::kNotApplying;
}

// A member that cannot work would only keep the ticket from a partner that can. A stop or a stalled
// WAL is not reported as a problem: within seconds it ends, or the partner takes over.
bool Witness::is_fit_to_continue() const {
  return is_healthy() && !is_stopping_ && !absence_.is_own_disk_stalled();
}

// A holder does not need the storage.
bool Witness::has_usable_ticket(const PairView& view) const {
  if (own_.standing() == Standing::kHeld) return !view.is_hold_suspended;
  return own_.may_claim() && own_.is_open() && !storage_.error();
}

// A claim that has begun is finished in any case, since its swap may have succeeded.
void Witness::claim_if_needed() {
  const bool begins =
      own_.standing() == Standing::kArmed && absence_.is_missing() && is_fit_to_continue();
  if (!begins && own_.standing() != Standing::kClaimed) return;
  if (own_.is_busy() || storage_.is_unfit() || member_.jobs.now() < next_claim_) return;
  own_.claim([this](const Status&) {
    if (own_.may_claim()) next_claim_ = member_.jobs.now() + member_.election_timeout / 2;
    look();
  });
}

void Witness::serve(const std::string& body, std::function<void(node::PeerResponse)> respond) {
  auto request = parse_witness_request(body);
  if (!request) return respond({400, describe(request.error())});
  member_.jobs.post([this, request = std::move(*request), respond = std::move(respond)] {
    if (!has_reported_) return respond({503, "this member is starting"});
    if (request.cluster != member_.cluster_id || request.to != member_.id)
      return respond({412, "the two members are not a pair"});
    if (request.from != partner_ || partner_ == MemberId(0)) {
      TicketReport own = own_.report();
      own.has_lost = false;  // The winner is not the asker, which would fence itself.
      return respond({412, denial_json(own)});
    }
    pairing_.serve(request, [this, respond](WitnessReply reply) {
      reply.is_unhealthy = !is_healthy();
      reply.delays_pairing = absence_.is_on_probation();
      respond({200, witness_reply_json(reply)});
    });
  });
}

// The problems that need an operator come first.
WitnessProblem Witness::find_problem(const PairView& view) const {
  const std::optional<WitnessReply>& partner = pairing_.partner().reply();
  if (storage_.is_unfit() || (partner && partner->is_storage_unfit))
    return WitnessProblem::kStorageUnfit;
  if (own_.standing() == Standing::kRolledBack) return WitnessProblem::kRolledBack;
  if (view.is_hold_suspended) return WitnessProblem::kVotersChange;
  if (storage_.error()) return WitnessProblem::kStorageFails;
  if (absence_.is_missing() || (absence_.wants_alone() && !absence_.is_in_step())) {
    return own_.standing() == Standing::kLost ? WitnessProblem::kPartnerHolds
                                              : WitnessProblem::kPartnerAbsent;
  }
  if (pairing_.partner().lacks_witness()) return WitnessProblem::kPartnerLacksWitness;
  if (partner && partner->has_storage_error) return WitnessProblem::kPartnersStorage;
  if (!pairing_.is_storage_shared()) return WitnessProblem::kStorageNotShared;
  if (pairing_.is_paired()) return WitnessProblem::kNone;
  const bool waits = absence_.is_on_probation() || (partner && partner->delays_pairing);
  return waits ? WitnessProblem::kProbation : WitnessProblem::kPairing;
}

// Bad health replaces the problems that it may have caused, including a failover that is overdue.
WitnessProblem Witness::with_health(WitnessProblem problem) const {
  const bool is_usual = problem <= WitnessProblem::kPairing;
  const bool should_claim =
      problem == WitnessProblem::kPartnerAbsent && own_.standing() == Standing::kArmed;
  if (!is_healthy() && (is_usual || should_claim)) return WitnessProblem::kUnhealthy;
  const std::optional<WitnessReply>& partner = pairing_.partner().reply();
  return is_usual && partner && partner->is_unhealthy ? WitnessProblem::kPartnerUnhealthy : problem;
}

void Witness::publish(const PairView& view) {
  member_.set_has_usable_ticket(has_usable_ticket(view));
  WitnessStatus status;
  if (view.partner != MemberId(0)) {
    const WitnessProblem problem = find_problem(view);
    status.problem = with_health(problem);
    status.state = view.raft.is_alone                        ? WitnessState::kAlone
                   : status.problem == WitnessProblem::kNone ? WitnessState::kPaired
                                                             : WitnessState::kUnprotected;
    const bool is_catching_up = problem == WitnessProblem::kPartnerAbsent && !absence_.is_missing();
    status.may_pair_soon = problem == WitnessProblem::kPairing || is_catching_up;
  }
  std::unique_lock lock(mutex_);
  const WitnessStatus before = std::exchange(status_, status);
  lock.unlock();
  const bool is_new_state = !std::exchange(has_reported_, true) || status.state != before.state;
  if (is_new_state || status.problem != before.problem) report(status, is_new_state);
}

// The partner may have returned since the last step, so only the next step may end the wait.
void Witness::prepare_to_stop() {
  is_stopping_ = true;
  const std::lock_guard lock(mutex_);
  status_.may_pair_soon = true;
  member_.jobs.post([this] { look(); });
}

WitnessStatus Witness::status() const {
  const std::lock_guard lock(mutex_);
  return status_;
}

void Witness::report(const WitnessStatus& status, bool is_new_state) {
  base::Logger::Fields fields = {{"state", name_of(status.state)}};
  if (status.problem != WitnessProblem::kNone) {
    fields.emplace_back("reason", reason_of(status.problem));
    const std::string error = storage_.error() ? describe(*storage_.error()) : pairing_.failure();
    if (!error.empty()) fields.emplace_back("error", error);
  }
  const bool is_usual = status.problem <= WitnessProblem::kPairing;
  constexpr const char* kMessage = "the witness's state has changed";
  is_usual ? member_.site.logger.info(kMessage, fields)
           : member_.site.logger.warn(kMessage, fields);

  base::Metrics* const metrics = member_.site.options.metrics;
  if (metrics == nullptr) return;
  for (const std::string_view state : kWitnessStateNames) {
    metrics
        ->gauge("etcdpp_witness_state", "1 for this member's present state under --witness.",
                {{"state", std::string(state)}})
        .set(state == name_of(status.state) ? 1 : 0);
  }
  for (const std::string_view reason : std::span(kWitnessReasons).subspan(1)) {
    metrics
        ->gauge("etcdpp_witness_problem", "1 for the reason why the members are not paired.",
                {{"reason", std::string(reason)}})
        .set(reason == reason_of(status.problem) ? 1 : 0);
  }
  if (!is_new_state) return;
  metrics
      ->gauge("etcdpp_witness_since_time_seconds",
              "When the present etcdpp_witness_state began, in seconds since 1970.")
      .set(static_cast<double>(member_.site.clock.wall_ns()) / 1e9);
}

}  // namespace etcd::policy
