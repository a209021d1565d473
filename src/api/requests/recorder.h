// Recorder: makes the record of a finished request if a list, a follower or the request log wants
// it. A fast Range or Put that nobody wants costs a few comparisons.
//
// Any thread. It runs where the request is answered, so it never waits for an output.
#pragma once

#include <atomic>
#include <chrono>
#include <cstdint>
#include <memory>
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

  // Further puts are only in the request log, so that the list costs a busy member next to nothing.
  static constexpr std::uint64_t kMaxListedPutsPerSecond = 2000;

  // `context` must outlive it. Construct it before the node's stages are stepped.
  explicit Recorder(Context& context);

  void note(const FinishedRequest& finished) {
    const bool is_fast = finished.took_ns() <= kSlow.count();
    const bool is_ignored = (finished.type == RequestType::kRange && !logs_reads_) ||
                            (finished.type == RequestType::kPut && !logs_writes_ &&
                             !lists_puts_at(finished.answered_ns));
    if (!is_fast || !is_ignored || !followers_.empty()) consider(finished);
  }

  const RecordList& slow() const { return slow_; }
  const RecordList& deletions() const { return deletions_; }
  // Returns the deletions together with the other changes of keys.
  RecordList::Contents changes() const;
  // Returns null if too many searches are under way. A search holds the result while it lasts.
  std::shared_ptr<void> admit_search() const;
  // Records a put or a deletion that a call makes on its way. A lock may wait for hours after it.
  void note_step(RequestRecord record);
  Followers& followers() { return followers_; }

 private:
  struct Readers {
    bool slow_list = false;
    bool deletions = false;
    bool puts = false;
    bool log = false;
  };

  bool lists_puts_at(std::int64_t now_ns) const {
    return now_ns >= puts_paused_until_ns_.load(std::memory_order_relaxed);
  }
  void count_listed_put(std::int64_t now_ns);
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
  RecordList puts_;
  std::atomic<std::uint64_t> listed_puts_ = 0;
  std::atomic<std::int64_t> puts_counted_since_ns_;
  std::atomic<std::int64_t> puts_paused_until_ns_ = 0;
  const std::shared_ptr<bool> searches_ = std::make_shared<bool>();
  Followers followers_;
};

}  // namespace etcd::api
