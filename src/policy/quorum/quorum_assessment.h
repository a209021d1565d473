// The command's part of `etcdutl recover`: from a survivor's files to a verdict and an order. Pure.
#pragma once

#include <cstdint>

#include "base/result.h"
#include "bolt/read_tx.h"
#include "cluster/v2_store.h"
#include "policy/quorum/quorum_verdict.h"
#include "policy/quorum/recovery_files.h"
#include "wal/log_contents.h"

namespace etcd::policy {

// No log shows when a leader has applied a membership change. The verdict assumes that it has once
// so many entries have followed; etcd's members refuse writes while they are that far behind.
inline constexpr std::uint64_t kMaxApplyLag = 5'000;

// Describes a stopped member as its server would. No other member has answered yet.
// `v2_store` is as of the log's snapshot.
// Errors: those of datadir::StoredState; kInvalid if the database is ahead of the WAL.
Result<Survivors> describe_stopped_member(
    const bolt::ReadTx& db, const wal::LogContents& log,
    Result<cluster::V2Store> v2_store = fail(Errc::kNotExist));

// `log` should have `max_apply_lag` entries before its snapshot.
// Errors: kInvalid if `log` is not the one that `survivors` describes; kCorrupt.
Result<QuorumVerdict> assess(const Survivors& survivors, const wal::LogContents& log,
                             std::uint64_t max_apply_lag = kMaxApplyLag);

// `verdict` is not a refusal.
RecoveryOrder order_for(const Survivors& survivors, const QuorumVerdict& verdict, WallTime now);

}  // namespace etcd::policy
