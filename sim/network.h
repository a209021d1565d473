// Network: carries messages and snapshots between members, late, twice, out of order or not at all.
//
// Owner: the World. A link has a direction; each is cut and mended on its own.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "base/rng.h"
#include "bolt/snapshot_reader.h"
#include "node/peers/ask_peer.h"
#include "node/snapshots/snapshot_receiver.h"
#include "node/transport.h"
#include "raft/message.h"
#include "sim/profile.h"
#include "sim/scheduler.h"
#include "sim/trace.h"

namespace etcd::sim {

class Member;

class Network {
 public:
  Network(Scheduler& scheduler, Trace& trace, const Profile& profile, std::uint64_t seed);

  // It outlives the network's use.
  void add(Member& member);
  void send(Member& from, raft::Message message);
  void send_snapshot(Member& from, node::OutgoingSnapshot snapshot);
  // See node::AskPeer. `done` runs only while the asker's process lives.
  void ask(Member& from, node::PeerRequest request,
           std::function<void(Result<node::PeerResponse>)> done);
  // Its process is gone, and what it was sending and receiving with it. With its machine still there, whoever dials it is refused.
  void member_ended(Member& member, bool power_lost);

  void cut(Member& from, Member& to);
  // What is sent to the member comes later and later, up to so much, though no message is lost: as
  // behind a router whose queue fills up.
  void fill_queue(Member& to, std::int64_t most_ns);
  // `from` cannot dial `to`. Their messages take the connections that `to` dials.
  void close_port(Member& from, Member& to);
  // Messages between the two are lost if their entries have more than so many bytes, and so are
  // snapshots.
  void drop_large(Member& one, Member& other, std::size_t max_bytes);
  // Whether entries get from the leader to the follower, and requests to the leader's port.
  bool is_sound(const Member& leader, const Member& follower) const;
  node::Link link(const Member& from, MemberId to) const;
  void mend_all();
  // From here on the network only delays.
  void calm() { calm_ = true; }
  // What a scene wants: only messages for which this is true get through; empty: all.
  using Filter = std::function<bool(Member& from, Member& to, const raft::Message& message)>;
  void set_filter(Filter filter) { filter_ = std::move(filter); }
  // What a Go leader that was killed says of its db: the place in [first, end) where it thinks it
  // is.
  using FindPosition = std::function<std::optional<raft::SnapshotMetadata>(
      LogIndex first, LogIndex end, base::Rng& rng)>;
  void set_positions(FindPosition find) { find_position_ = std::move(find); }
  // Raft hears so much later of the next snapshot that arrives, or right behind another one.
  void delay_next_snapshot(std::int64_t ns) { next_snapshot_late_ns_ = ns; }
  bool has_late_snapshot() const { return late_.has_value(); }
  // In the next snapshot, a bit flips in the revision under which this put is stored.
  void damage_next_snapshot(Revision put) { put_to_damage_ = put; }
  std::uint64_t snapshots_damaged() const { return snapshots_damaged_; }
  // Somebody is sending a snapshot to it; who, and how many parts have arrived.
  struct Sending {
    Member* from = nullptr;
    int parts = 0;
  };
  Sending sending_to(const Member& member) const;

  std::uint64_t snapshots_delivered() const { return snapshots_delivered_; }

 private:
  struct Transfer {
    Member* from;
    Member* to;
    std::uint64_t to_life;
    raft::Message message;
    bolt::SnapshotReader db;
    std::unique_ptr<node::SnapshotReceiver> receiver;
    int parts = 0;
    std::optional<Revision> put_to_damage = {};
    bool is_damaged = false;
  };

  struct Queue {
    std::int64_t since_ns;
    std::int64_t most_ns;
  };

  // A snapshot that has arrived and of which raft has not heard.
  struct Arrived {
    Member* to;
    std::uint64_t to_life;
    raft::Message message;

    void deliver();
  };

  bool passes(Member& from, Member& to);
  bool is_cut(const Member& from, const Member& to) const;
  bool can_dial(const Member& from, const Member& to) const;
  bool fits(const Member& from, const Member& to, std::size_t bytes) const;
  void send_as_go(const Member& from, raft::Message& message);
  Member* find_by_url(const std::vector<std::string>& urls) const;
  std::int64_t latency_ns();
  std::int64_t queued_ns(const Member& to) const;
  void deliver(Member& from, Member& to, raft::Message message);
  void refuse(Member& from, Member& to);
  void send_next_part(std::uint64_t number);
  void finish(std::uint64_t number, bool arrived);
  void announce(Arrived arrived);
  void deliver_late();

  Scheduler& scheduler_;
  Trace& trace_;
  const Profile& profile_;
  base::Rng rng_;
  std::map<MemberId, Member*> members_;  // A member is also listed under its earlier ids.
  std::map<std::string, Member*> by_url_;
  std::map<std::pair<int, int>, std::int64_t> last_arrival_ns_;  // by link, where messages keep their order
  std::map<std::pair<int, int>, bool> cuts_;
  std::set<std::pair<int, int>> closed_ports_;
  std::map<std::pair<int, int>, std::size_t> max_bytes_;
  std::map<std::pair<int, int>, std::uint64_t> breaks_;  // The messages that were too large.
  std::map<int, Queue> queues_;  // by the member behind each
  std::map<std::uint64_t, Transfer> transfers_;
  std::uint64_t transfers_begun_ = 0;
  std::uint64_t snapshots_delivered_ = 0;
  std::optional<Revision> put_to_damage_;
  std::uint64_t snapshots_damaged_ = 0;
  bool calm_ = false;
  Filter filter_;
  FindPosition find_position_;
  std::int64_t next_snapshot_late_ns_ = 0;
  std::optional<Arrived> late_;
};

}  // namespace etcd::sim
