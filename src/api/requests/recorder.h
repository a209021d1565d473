// Recorder: makes the record of a finished request if a list, a follower or the request log wants
// it. A fast Range or Put that nobody wants costs a few comparisons.
//
// Any thread. It runs where the request is answered, so it never waits for an output.
#pragma once

#include <chrono>
#include <string_view>

#include "api/context.h"
#include "api/request_stats.h"
#include "api/requests/followers.h"
#include "api/requests/record_list.h"
#include "base/request_progress.h"
#include "rpc/call.h"

namespace etcd::api {

class Recorder {
 public:
  static constexpr std::chrono::nanoseconds kSlow = std::chrono::milliseconds(100);

  // `context` must outlive it. Construct it before the node's stages are stepped.
  explicit Recorder(Context& context);

  void note(const FinishedRequest& finished) {
    const bool is_fast = finished.took_ns() <= kSlow.count();
    const bool is_ignored = (finished.type == RequestType::kRange && !logs_reads_) ||
                            (finished.type == RequestType::kPut && !logs_writes_);
    if (!is_fast || !is_ignored || !followers_.empty()) consider(finished);
  }

  const RecordList& slow() const { return slow_; }
  const RecordList& deletions() const { return deletions_; }
  Followers& followers() { return followers_; }

 private:
  struct Readers {
    bool slow_list = false;
    bool deletions = false;
    bool log = false;
  };

  void consider(const FinishedRequest& finished);
  void note_expiry(LeaseId lease, const base::RequestProgress& progress);
  void note_member_change(const apply::ChangedMember& changed);
  DeletedKeys deleted_by(const base::RequestProgress& progress) const;
  void distribute(RequestRecord record, const Readers& readers);

  Context& context_;
  const bool logs_writes_;
  const bool logs_reads_;
  RecordList slow_;
  RecordList deletions_;
  Followers followers_;
};

}  // namespace etcd::api
