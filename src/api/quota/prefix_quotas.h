// PrefixQuotas: refuses writes below a full prefix, and guards the quotas' own keys. It decides
// before the proposal, so the state machine knows nothing of quotas.
//
// A prefix is full once its use has reached its limit. A write that is not refused takes its bytes
// from the window of each quota that applies, inner ones first, and waits for that if necessary.
// Invariant: with n members, a window has limit / (10 n) bytes. So the use stays below
// limit + n max(window, largest write), as long as the outcome of each write is known in time.
//
// Owner: the Api. claim() and admit() run on the loops; now() on any thread.
#pragma once

#include <atomic>
#include <memory>
#include <mutex>

#include "api/lane.h"
#include "api/quota/key_rules.h"
#include "api/quota/table.h"
#include "base/unique_function.h"
#include "node/node.h"

namespace etcd::api {

class PrefixQuotas {
 public:
  // One write's way through the quotas. It gives its bytes back when it is destroyed.
  struct Claim;
  struct DeleteClaim {
    void operator()(Claim* claim) const;
  };
  using ClaimPtr = std::unique_ptr<Claim, DeleteClaim>;
  // It must move the proposal away before the callback can run.
  using Propose = base::UniqueFunction<void(node::Proposal&&)>;

  // Both must outlive it, and the loops must have stopped before it is destroyed.
  PrefixQuotas(node::Node& node, const Options& options) : node_(node), options_(options) {}
  ~PrefixQuotas();
  PrefixQuotas(const PrefixQuotas&) = delete;
  PrefixQuotas& operator=(const PrefixQuotas&) = delete;

  // Returns null if quotas have nothing to do with the request, which can then be proposed.
  ClaimPtr claim(Lane& lane, const KeyWrites& writes);
  // Calls `propose` on the claim's loop, within this call or later. Otherwise, the proposal's
  // callback gets kNoSpaceQuota with its text, an error of check_quota_keys() or of a read barrier,
  // kTimeout or kCanceled. The proposal is a Put, a DeleteRange or a Txn.
  void admit(ClaimPtr claim, node::Proposal&& proposal, Propose&& propose);

  // The table belongs to the view.
  struct State {
    mvcc::ReadViewRef view;
    std::shared_ptr<const QuotaTable> table;
  };
  State now();

 private:
  mvcc::ReadViewRef view_for(Lane& lane);
  void take_windows(ClaimPtr claim);
  void wait_for_window(ClaimPtr claim, const QuotaWindow::Need& need);
  void resume(ClaimPtr claim);
  Status check(Claim& claim, const mvcc::ReadView& view);
  static void pass_on(ClaimPtr claim);

  node::Node& node_;
  const Options& options_;
  // Once it is set, no waiting write is posted to its loop any more.
  const std::shared_ptr<std::atomic<bool>> is_gone_ = std::make_shared<std::atomic<bool>>(false);
  std::mutex mutex_;  // It guards table_.
  std::shared_ptr<const QuotaTable> table_;
};

}  // namespace etcd::api
