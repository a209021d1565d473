// ShrinkOnStop: carries out shrink_plan.h between the stop signal and the shutdown.
//
// Owner: the server, on the main thread, while all other threads still run.
#pragma once

#include <atomic>
#include <optional>
#include <utility>
#include <vector>

#include "base/clock.h"
#include "base/log.h"
#include "member/lifecycle/shrink_plan.h"
#include "member/lifecycle/wanted_members.h"
#include "node/node.h"
#include "node/peers/ask_peer.h"
#include "node/peers/member_state.h"
#include "peer/peers.h"

namespace etcd::member {

class ShrinkOnStop {
 public:
  struct Dependencies {
    node::Node& node;
    node::AskPeer ask;
    peer::Peers& peers;
    rpc::Loop& peer_loop;
    std::atomic<node::Stopping>& announced;  // The state page shows it to the other members.
    const std::atomic<bool>& is_removed;
    base::Clock& clock;  // It is the node's.
    base::Logger& logger;
  };

  explicit ShrinkOnStop(Dependencies dependencies) : dependencies_(std::move(dependencies)) {}

  // Blocks for about 20 s at most, or 125 s with a wanted list. The chart's grace period is longer.
  void run(const std::optional<WantedList>& own_list);

 private:
  std::vector<Voter> survey_voters() const;
  void mark_wanted(std::vector<Voter>& voters, const WantedList& own_list) const;
  std::optional<WantedList> ask_for_list(MemberId id) const;
  bool has_dialled_in(MemberId id) const;
  void move_leader(const std::vector<Voter>& voters) const;
  void remove(MemberId id) const;

  Dependencies dependencies_;
};

}  // namespace etcd::member
