// AskedMembers: what this member asks of others over their peer ports. The test answers for them.
#pragma once

#include <gtest/gtest.h>

#include <deque>
#include <functional>
#include <utility>

#include "api/testing/api_rig.h"

namespace etcd::api::testing {

struct AskedMembers {
  struct Asked {
    node::PeerRequest question;
    std::function<void(Result<node::PeerResponse>)> done;
  };

  // For a rig that must not outlive this, unless nobody waits for an answer any more.
  Options options() {
    Options options;
    options.peers.ask = [this](node::PeerRequest question,
                               std::function<void(Result<node::PeerResponse>)> done) {
      asked.push_back({std::move(question), std::move(done)});
    };
    return options;
  }
  // The oldest question.
  void answer(ApiRig& rig, Result<node::PeerResponse> answer) {
    ASSERT_FALSE(asked.empty());
    const auto done = std::move(asked.front().done);
    asked.pop_front();
    done(std::move(answer));
    rig.settle();
  }

  std::deque<Asked> asked;
};

}  // namespace etcd::api::testing
