// A survey asks members for their state page, all at once, and gathers the answers.
#pragma once

#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "cluster/member.h"
#include "node/peers/ask_peer.h"
#include "node/peers/member_state.h"

namespace etcd::node {

struct MemberReport {
  cluster::Member member;
  // A process answers at its peer URLs, and does not claim to belong to another cluster.
  bool is_reachable = false;
  // Go's members have no state page. The state may name another id than
  // `member`, or none: the process at those URLs may have lost its data.
  std::optional<MemberState> state = {};
  bool has_answered = false;         // Any response counts, also an error.
  bool is_of_other_cluster = false;  // The process runs with the data of another cluster.
  std::string failure = {};          // Why the member is not reachable.

  // Returns the state only if it is that of this very member.
  const MemberState* own_state() const {
    return state && state->member == member.id ? &*state : nullptr;
  }
};

using SurveyDone = std::function<void(std::vector<MemberReport>)>;

// `done` gets a report for each of `members`, in their order, on the thread of the last answer or
// within the call. `cluster` is 0 if any cluster will do. `request` lacks only the URLs.
void survey(const AskPeer& ask, ClusterId cluster, const std::vector<cluster::Member>& members,
            SurveyDone done,
            const PeerRequest& request = {.urls = {}, .target = std::string(kStatePath)});

// Go's members have no state page. The result asks them a second question, so that a survey can
// tell which cluster they belong to.
AskPeer with_cluster_ids(const AskPeer& ask);

}  // namespace etcd::node
