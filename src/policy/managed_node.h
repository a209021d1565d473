// ManagedNode: a node together with the policies that act on it. The server and the simulator both
// open their node through this class.
//
// Owner: Member, or the simulator. The owner steps and stops node(); the policies run as jobs of
// the node's worker, and stop with it.
#pragma once

#include <atomic>
#include <functional>
#include <memory>

#include "node/local_node.h"
#include "policy/options.h"

namespace etcd::policy {

class Witness;

class ManagedNode {
 public:
  // The references must outlive the node.
  struct Dependencies {
    base::FileSystem& files;
    node::NodeWakeups wakeups;
    // It is called once, on the thread of a stage, when the member may serve clients or is fenced.
    std::function<void()> on_ready;
    base::Clock& clock;
    base::Logger& logger;
  };

  // Obeys a confirmed recovery order, opens the node, and ends the pending repair.
  static Result<std::unique_ptr<ManagedNode>> open(const node::NodeOptions& options,
                                                   RepairOptions repair, const Dependencies& with);
  ~ManagedNode();

  node::LocalNode& node() { return *node_; }
  // It is null without --witness.
  Witness* witness();
  // Receives another member's db, on the caller's thread.
  Result<std::unique_ptr<node::SnapshotReceiver>> begin_receiving(
      const raft::SnapshotMetadata& metadata, node::DbPurpose purpose);
  // See Caretaker::on_removed().
  void on_removed(std::function<void(bool is_confirmed)> done);

 private:
  struct Policies;

  ManagedNode(RepairOptions repair, std::function<void()> on_ready);
  void begin_policies(const Dependencies& with);
  void on_published();
  void serve_clients();

  const RepairOptions repair_;
  const std::function<void()> on_ready_;
  std::atomic<bool> is_serving_ = false;
  std::unique_ptr<node::LocalNode> node_;
  std::unique_ptr<Policies> policies_;  // They use the node, so they are destroyed first.
};

}  // namespace etcd::policy
