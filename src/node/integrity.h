// Integrity: what a running member knows about the soundness of its own data.
//
// Owner: the Board. Any thread may report a fault or read the condition. A fault stays until the
// process exits, since repairs happen at a start.
#pragma once

#include <array>
#include <atomic>
#include <cstdint>
#include <functional>
#include <mutex>
#include <optional>
#include <string>
#include <string_view>

#include "base/result.h"
#include "node/finder.h"

namespace etcd::node {

enum class Condition : std::uint8_t {
  kSound,
  kDamaged,    // Its db has damage. Requests that do not need the damaged part are served.
  kDiffers,    // Its state differs from that of the majority, or of its leader.
  kLeaving,    // It is about to restart for a repair, or to continue alone.
  kRepairing,  // It has no node, and waits for a new db or a new id.
  kEmpty,      // It has no data, and waits to join or to found a cluster.
};

inline constexpr std::array<std::string_view, 6> kConditionNames = {
    "sound", "damaged", "differs", "leaving", "repairing", "empty"};
std::string_view name_of(Condition condition);

struct Fault {
  // A later kind is worse than an earlier one.
  enum class Kind : std::uint8_t {
    kDamagedDb,
    kDifferentState,
    kDamagedLog,  // The log has lost entries or a vote that the member may have promised.
  };

  Kind kind = Kind::kDamagedDb;
  Finder finder = Finder::kUnknown;
  std::string detail;
  // The reporter cannot continue. If report() returns, no repair is possible, and it has to exit.
  bool is_fatal = false;

  // The data is of the cluster's history, but lacks writes that no other voter has either.
  bool is_rollback() const { return finder == Finder::kWitness; }
};

// A member that keeps its data against the word of others says this.
inline constexpr std::string_view kChoices =
    "to give up this member's data, run 'etcdutl rejoin DATA_DIR --yes'; to make it the cluster's, "
    "stop the other members and run 'etcdutl recover DATA_DIR' "
    "(docs/emergencies/recover.md#choose-a-history)";

enum class Leaving : std::uint8_t { kForRepair, kToContinueAlone };

class Integrity {
 public:
  // Call it before the stages are stepped. `listener` runs on the reporter's thread, for each
  // report.
  void on_fault(std::function<void(const Fault&)> listener) { listener_ = std::move(listener); }
  // With --repair=never a member reports that it differs, but keeps serving. A rollback still
  // fences it, because its vote would discard acknowledged writes.
  void never_fence() { may_fence_ = false; }
  bool may_fence() const { return may_fence_; }

  void report(const Fault& fault);
  // Returns the first fault of the worst kind.
  std::optional<Fault> fault() const;
  void set_leaving(Leaving reason, bool is_leaving) {
    (reason == Leaving::kForRepair ? leaves_for_repair_ : leaves_to_continue_alone_) = is_leaving;
  }

  // In a dispute, the members differ and no majority shows which is right.
  void set_disputed(bool is_disputed) { is_disputed_ = is_disputed; }
  bool is_disputed() const { return is_disputed_; }
  void note_settled_dispute() { ++settled_disputes_; }
  std::uint64_t settled_disputes() const { return settled_disputes_; }

  Condition condition() const;
  // A fenced member serves no clients and takes no part in raft. It costs one atomic load.
  bool is_fenced() const { return is_fenced_.load(std::memory_order_relaxed); }
  // Errors: kUnhealthy if the member is fenced.
  Status check_may_replace_db() const;

 private:
  std::function<void(const Fault&)> listener_;
  bool may_fence_ = true;
  mutable std::mutex mutex_;
  std::optional<Fault> fault_;
  std::atomic<bool> is_fenced_ = false;
  std::atomic<bool> is_disputed_ = false;
  std::atomic<std::uint64_t> settled_disputes_ = 0;
  std::atomic<bool> leaves_for_repair_ = false;
  std::atomic<bool> leaves_to_continue_alone_ = false;
};

}  // namespace etcd::node
