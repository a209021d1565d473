// DbSupply: gets the new db of a damaged member while that member still serves: from another
// member, else from its own WAL or archive.
//
// Owner: Departure, on the worker's thread.
#pragma once

#include <atomic>
#include <chrono>
#include <string>
#include <vector>

#include "base/rng.h"
#include "policy/repair/db_intake.h"
#include "policy/running_member.h"

namespace etcd::policy {

class DbSupply {
 public:
  // Both must outlive it.
  DbSupply(const RunningMember& member, base::Rng& rng);

  // Takes the next step, which may block. It succeeds if the member may leave: the new db is ready,
  // or it can be had only after leaving, from a sound quorum of the others. That is so among Go's
  // members, which send no db, and on a disk without space for two dbs.
  Status prepare(const std::vector<node::MemberReport>& reports);
  // Returns where the new db has come from, or an empty text if none is ready.
  const std::string& source() const { return source_; }
  // Whether that db is proven to be of the member's own history.
  bool is_proven() const { return is_proven_; }
  DbIntake& intake() { return intake_; }

 private:
  using Reports = std::vector<node::MemberReport>;

  Status check_received(const apply::StateMachine& received);
  void take_received();
  void reject_source(const Error& reason);
  const node::MemberReport* choose_sender(const Reports& reports);
  bool has_space() const;
  bool agrees_with_majority(const Reports& reports) const;
  void request_from(const node::MemberReport& sender);
  void rebuild();
  std::chrono::nanoseconds pause_after_failure();

  const RunningMember& member_;
  base::Rng& rng_;
  DbIntake intake_;
  std::string asked_url_;
  std::atomic<bool> is_proven_ = false;  // The thread that receives a db sets it, too.
  std::string source_;
  std::string failure_;
  std::chrono::nanoseconds backoff_ = {};
  std::chrono::nanoseconds next_request_ = {};
  std::chrono::nanoseconds next_rebuild_ = {};
};

}  // namespace etcd::policy
