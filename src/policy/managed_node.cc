#include "policy/managed_node.h"

#include <chrono>
#include <optional>
#include <utility>

#include "policy/caretaker.h"
#include "policy/quorum/lone_start.h"
#include "policy/quorum/quorum_watch.h"
#include "policy/repair/comparison.h"
#include "policy/repair/repair_task.h"
#include "policy/witness/retirement.h"
#include "policy/witness/witness.h"

namespace etcd::policy {

struct ManagedNode::Policies {
  Policies(RunningMember running, const node::ComparisonMetrics& metrics)
      : member(std::move(running)),
        comparison({.cluster = member.cluster_id,
                    .member = member.id,
                    .ask = member.ask,
                    .jobs = member.jobs,
                    .board = member.board,
                    .integrity = member.node.integrity(),
                    .metrics = metrics,
                    .clock = member.site.clock,
                    .logger = member.site.logger}) {}

  const RunningMember member;
  Comparison comparison;
  Caretaker caretaker{member};
  QuorumWatch quorum_watch{member};
  TicketRetirement retirement{member};
  std::optional<Witness> witness;
};

ManagedNode::ManagedNode(RepairOptions repair, std::function<void()> on_ready)
    : repair_(std::move(repair)), on_ready_(std::move(on_ready)) {}

ManagedNode::~ManagedNode() = default;

Result<std::unique_ptr<ManagedNode>> ManagedNode::open(const node::NodeOptions& options,
                                                       RepairOptions repair,
                                                       const Dependencies& with) {
  const auto recover = [&] {
    return recover_and_obey_order(with.files, options.start, repair, with.clock, with.logger);
  };
  TRY_ASSIGN(node::Recovery recovery,
             node::recover_with_reserve(with.files, options.start, recover, with.logger));
  TRY_ASSIGN(repair.known_fault,
             close_repair({with.files, options.start, repair, with.clock, with.logger}, recovery));
  std::unique_ptr<ManagedNode> managed(new ManagedNode(std::move(repair), with.on_ready));
  TRY_ASSIGN(managed->node_,
             node::LocalNode::open(with.files, options, std::move(recovery), with.wakeups,
                                   std::bind_front(&ManagedNode::on_published, managed.get()),
                                   with.clock, with.logger));
  managed->begin_policies(with);
  return managed;
}

void ManagedNode::begin_policies(const Dependencies& with) {
  const node::NodeOptions& options = node_->options();
  const node::NodeStatus status = node_->status();
  const RepairSite site{with.files, options.start, repair_, with.clock, with.logger};
  RunningMember member{node_->access(),
                       options.ask_peer,
                       site,
                       status.cluster_id,
                       status.member_id,
                       std::chrono::nanoseconds(options.election_ns),
                       [this] { serve_clients(); }};
  policies_ = std::make_unique<Policies>(std::move(member), options.metrics.comparison);
  policies_->caretaker.begin();
  policies_->quorum_watch.begin();
  if (repair_.witness.store) policies_->witness.emplace(policies_->member, policies_->retirement);
}

Witness* ManagedNode::witness() {
  return policies_->witness ? &*policies_->witness : nullptr;
}

// The member compares its state with the others' before it serves a client.
void ManagedNode::on_published() {
  policies_->comparison.begin_serving([this] { serve_clients(); });
  policies_->retirement.on_first_commit();
}

void ManagedNode::serve_clients() {
  if (!is_serving_.exchange(true)) on_ready_();
}

Result<std::unique_ptr<node::SnapshotReceiver>> ManagedNode::begin_receiving(
    const raft::SnapshotMetadata& metadata, node::DbPurpose purpose) {
  if (const auto* const sent = std::get_if<node::ForSnapshot>(&purpose))
    return node_->begin_receiving(metadata, *sent);
  TRY(node_->integrity().check_may_replace_db());
  return policies_->caretaker.intake().begin_receiving(metadata);
}

void ManagedNode::on_removed(std::function<void(bool is_confirmed)> done) {
  policies_->caretaker.on_removed(std::move(done));
}

}  // namespace etcd::policy
