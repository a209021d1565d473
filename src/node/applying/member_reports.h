// MemberReports: the state pages as the replica uses them. It describes this member for the others,
// and brings their answers to the replica's thread.
//
// Owner: LocalNode. Any thread may call it.
#pragma once

#include <chrono>
#include <vector>

#include "base/clock.h"
#include "mvcc/read_view.h"
#include "node/board.h"
#include "node/contact.h"
#include "node/inboxes.h"
#include "node/peers/survey.h"
#include "node/replica/replica.h"

namespace etcd::node {

class MemberReports {
 public:
  // The references must outlive the object.
  struct Dependencies {
    ClusterId cluster;
    MemberId member;
    std::chrono::nanoseconds election_timeout;
    const AskPeer& ask;  // If it is empty, no member answers.
    const Contact& contact;
    const Board& board;
    const mvcc::ViewPublisher& views;
    const Replica& replica;  // Only messages in its inbox use it.
    Inbox<ReplicaInput>& inbox;
    base::Clock& clock;
  };

  explicit MemberReports(const Dependencies& dependencies) : with_(dependencies) {}

  // The replica gets the answers as the message Surveyed.
  void survey_progress(const Leadership::Questions& questions);
  void ask_for_progress(const std::vector<cluster::Member>& members,
                        std::chrono::nanoseconds timeout, SurveyDone done);
  // These two call back on the replica's thread.
  void rank_successors(base::UniqueFunction<void(std::vector<MemberId>)> done);
  void describe_self(base::UniqueFunction<void(MemberState)> done);

 private:
  const Dependencies with_;
};

}  // namespace etcd::node
