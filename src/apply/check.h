// Checks of a request's shape, in etcd's order: what the api refuses before proposing. An entry that a Go member proposed has
// passed only etcd's, which let a little more through.
#pragma once

#include <cstddef>

#include "apply/request.h"
#include "base/result.h"

namespace etcd::apply {

// kEmptyKey, kInvalidSortOption.
Status check_range(const RangeRequest& request);
// As check_range; then kRangeStreamSort, kRangeStreamRevisionFilter.
Status check_range_stream(const RangeRequest& request);
// kEmptyKey, kValueProvided, kLeaseProvided.
Status check_put(const PutRequest& request);
// kEmptyKey.
Status check_delete_range(const DeleteRangeRequest& request);

// What can be said of an encoded transaction without keeping its operations in memory.
struct TxnSurvey {
  // The first fault. Each level is checked in this order: kTooManyOps if its longest list and the
  // longest lists of all enclosing levels exceed `max_ops`; kEmptyKey for a compare; errors of each
  // operation, and kKeyNotFound for an empty one.
  Status shape;
  std::int64_t quota_cost = 0;
  // These are the sizes that the lists of its TxnRequest would have.
  std::size_t parts = 0;
  std::size_t compares = 0;
  std::size_t ops = 0;
  std::size_t ranges = 0;
  std::size_t puts = 0;
  std::size_t deletes = 0;
};
// Fails where decode_txn() fails. A client's transaction is decoded only if its shape is valid,
// because the decoded form can be 36 times as large.
Result<TxnSurvey> survey_txn(std::string_view bytes, std::size_t max_ops);
// kDuplicateKey if in one course of the transaction a key is put twice, or put and in a deleted
// range. The request must not be nested deeper than kMaxTxnDepth.
Status check_overlaps(const TxnRequest& request);
// Makes all of these checks, and returns the decoded transaction.
Result<TxnRequest> decode_checked_txn(std::string_view bytes, std::size_t max_ops);

// What a request adds to the database's size at most, in bytes, as etcd's quota counts: 0 means that it never grows it.
std::int64_t quota_cost(const PutRequest& request);
std::int64_t quota_cost(const TxnRequest& request);
inline constexpr std::int64_t kLeaseQuotaCost = 64;

}  // namespace etcd::apply
