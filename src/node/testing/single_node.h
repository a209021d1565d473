// SingleNode: a whole replica on one thread, with a disk in memory and a clock that the test moves.
// It steps the stages one after the other.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/testing/crash_fs.h"
#include "node/local_node.h"

namespace etcd::node::testing {

// Thrown instead of ending the process.
struct ProcessEnded {};

// For stages that one thread steps.
inline NodeWakeups shared_by_all(Wakeup& wakeup) {
  return {wakeup, wakeup, wakeup, wakeup, wakeup};
}

// Stands still until a test sets now_ns or reading_ns.
class ManualClock : public base::Clock {
 public:
  std::int64_t monotonic_ns() override { return now_ns += reading_ns; }
  std::int64_t wall_ns() override { return 1'700'000'000'000'000'000 + now_ns; }

  std::int64_t now_ns = 1;
  std::int64_t reading_ns = 0;  // so much time passes with each call of monotonic_ns()
};

// The outcome of a request.
struct Outcome {
  bool answered = false;
  Result<base::Rope> response = fail(Errc::kUnknownOutcome);

  bool ok() const { return answered && response.has_value(); }
};

class SingleNode {
 public:
  struct Options {
    std::uint64_t snapshot_count = 10'000;
    std::int64_t flush_interval_ns = 100'000'000;
    std::int64_t flush_revisions = 1'000'000;
    std::size_t max_request_bytes = 1536 * 1024;
    std::int64_t max_tail_bytes = 512 << 20;
    std::int64_t quota_bytes = 0;
    bool manual_space_alarm = false;
    Hashes::Options hashes = {};
    IndexKeeper::Options index = {};
    bool uses_index_files = true;
    mvcc::StoreOptions store = {};
    AutoCompactionMode auto_compaction = {};
    std::string cluster_token = "etcd-cluster";
    std::vector<std::string> other_members = {};  // in the initial cluster; nobody answers for them
    bool force_new_cluster = false;
    Contact::ActiveSince active_since_ns = {};  // of those others
    Scrub::Options scrub = {};
    // By default the budget is so large that background work never has to pause.
    IoController::Options background_io = {.min_bytes_per_s = std::uint64_t{1} << 60};
    Transport* transport = nullptr;
  };

  // `disk` must outlive it. CHECKs that the node opens, unless open() is used.
  static Result<std::unique_ptr<SingleNode>> open(base::CrashFs& disk, const Options& options);
  // Drops the node as a crash would: nothing is written any more.
  ~SingleNode();

  LocalNode& node() { return *node_; }
  ManualClock& clock() { return clock_; }
  // Steps every stage until none has anything left to do at this moment.
  void settle();
  // Steps only the stages that a write passes, as beside a Defragment.
  void settle_writes();
  // Moves the clock by steps of a tick, settling after each.
  void pass(std::int64_t ns);
  // Waits until the member has published its name and addresses, and serves.
  bool wait_ready();

  std::shared_ptr<Outcome> propose(RequestKind kind, std::string request, auth::Identity who = {});
  std::shared_ptr<Outcome> put(std::string_view key, std::string_view value);
  // Proposes, settles, and says whether it was acknowledged.
  bool put_now(std::string_view key, std::string_view value);
  std::shared_ptr<Outcome> compact(Revision revision);
  std::optional<std::string> get(std::string_view key);
  Revision revision();

 private:
  explicit SingleNode(base::CrashFs& disk) : disk_(disk), logger_(quiet_logger(clock_)) {}
  static base::Logger quiet_logger(base::Clock& clock);
  void step_writes();

  base::CrashFs& disk_;
  ManualClock clock_;
  base::Logger logger_;
  Wakeup wakeup_;
  std::unique_ptr<LocalNode> node_;
  std::unique_ptr<Proposer> proposer_;
  bool ready_ = false;
};

}  // namespace etcd::node::testing
