// The rules for writes to the quotas' own keys (base/quota_keys.h). Pure.
#pragma once

#include <span>

#include "apply/request.h"
#include "auth/view.h"
#include "base/result.h"
#include "mvcc/read_view.h"

namespace etcd::api {

// All that a request may write, in any branch.
struct KeyWrites {
  std::span<const apply::PutRequest> puts = {};
  std::span<const apply::DeleteRangeRequest> deletes = {};

  static KeyWrites of(const apply::TxnRequest& txn) { return {txn.puts, txn.deletes}; }
};

// It looks only at the request.
bool may_change_quota_keys(const KeyWrites& writes);

// Only root may put such a key, or delete one that exists. A key takes no lease, and their number
// is limited. Errors: those of auth::View::check_admin(), kLeaseProvided, kNoSpaceQuota.
Status check_quota_keys(const KeyWrites& writes, const auth::Who& who, const auth::View& users,
                        const mvcc::ReadView& view);

}  // namespace etcd::api
