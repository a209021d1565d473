// The seam to the other members: what the replica, the disk stage and the apply stage give their messages to.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string_view>
#include <vector>

#include "bolt/read_tx.h"
#include "cluster/cluster.h"
#include "node/db_purpose.h"
#include "raft/message.h"

namespace etcd::node {

// A leader's snapshot on its way to a member: the message (an InstallSnapshot), and the db at exactly the message's index that travels beside it.
struct OutgoingSnapshot {
  raft::Message message;
  bolt::ReadTx db;
};

// A repairing member posts its id to the first path of a source. The source then posts a snapshot
// to the second path, at the asker's registered peer URL, so that no stranger can fetch the db.
inline constexpr std::string_view kDbRequestPath = "/etcdpp/db-request";
inline constexpr std::string_view kDbPath = "/etcdpp/db";

// Bytes of entries that a Transport takes for one member before it drops anything. A leader sends half of that ahead of the member's answers: of what is
// dropped it hears only that the member is out of reach, and would send all of it again and again.
inline constexpr std::size_t kHeldForOneMember = 64 * 1024 * 1024;

// The connections between this member and another one. Each of the two dials its own.
struct Link {
  bool is_dialled = true;      // This member has a working connection to the other's peer port.
  bool has_dialled_in = true;  // The other member has one to this member's.
  // Bytes of entries that the other host has received. They show that a large one is on its way.
  std::uint64_t delivered_bytes = 0;
  std::uint64_t received_bytes = 0;  // The same for entries from the other member.
  // It grows when the other member gives up a connection that is open here.
  std::uint64_t breaks = 0;
  std::int64_t active_since_ns = 0;  // It has answered since this monotonic time; 0: it does not.
  // The other member has announced that it obeys raft::Proposal::bound_term.
  bool takes_bound_proposals = false;
  bool is_replica = false;  // It had --replica when it last connected.
};

class Transport {
 public:
  virtual ~Transport() = default;
  // Sends in order to each member, without blocking; may lose messages. Never an InstallSnapshot.
  // Called from the replica's and the disk's thread, also at one time. A bound proposal reaches
  // only a program that obeys the binding. A proposal of this member that certainly has not arrived
  // may come back, once, as a message from this member to itself.
  virtual void send(std::vector<raft::Message> messages) = 0;
  // Begins to send, without blocking. Each one ends with exactly one LocalNode::snapshot_sent(). Called from the apply thread.
  virtual void send_snapshot(OutgoingSnapshot snapshot) = 0;
  // Whom to talk to from now on: the members as of the applied index, this one among them. Called from the apply thread when they have changed, and
  // once at the start.
  virtual void members_changed(std::shared_ptr<const cluster::View> members) = 0;
  // It may be 120 ms old. Called from the replica's thread.
  virtual Link link(MemberId /*member*/) const { return {}; }
};

}  // namespace etcd::node
