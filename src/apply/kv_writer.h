// KvWriter: one write transaction on the key space and the leases, with the responses of its
// operations.
//
// Owner: the state machine, for the length of one request. Everything that can be refused has been
// (apply/branches.h) before one is made: from here on there is no way back. If the db turns out to
// be damaged, commit() says so and the process must exit: no other member has the state that is
// left.
#pragma once

#include <optional>
#include <string_view>
#include <vector>

#include "apply/branches.h"
#include "apply/operation_counts.h"
#include "apply/request.h"
#include "apply/response.h"
#include "base/bytes.h"
#include "lease/lessor.h"
#include "mvcc/key_value.h"
#include "mvcc/store.h"

namespace etcd::apply {

class KvWriter {
 public:
  // Without `wants_responses` ranges do not run and every Rope returned is empty.
  // That also holds from when their key-values exceed `max_bytes`.
  KvWriter(mvcc::Store& store, lease::Lessor& lessor, bool wants_responses, std::size_t max_bytes = 0)
      : txn_(store.begin()), lessor_(lessor), wants_responses_(wants_responses), max_bytes_(max_bytes) {}

  // The encoded responses; their header is `header` with the revision of the moment.
  base::Rope put(const PutRequest& request, ResponseHeader header);
  base::Rope delete_range(const DeleteRangeRequest& request, ResponseHeader header);
  base::Rope txn(const TxnRequest& request, const Branches& branches, ResponseHeader header);
  // Deletes each of the keys. They may be views of the lessor's.
  void delete_keys(const std::vector<std::string_view>& keys);

  // Ends the transaction; must be called. Errors: kCorrupt if a record could not be read.
  Status commit();
  // Returns `response`, or kResponseTooLarge.
  Result<base::Rope> reply(base::Rope response) const;
  // What was done so far; the ranges with those for previous values. Of these, how many were for puts.
  const OperationCounts& counts() const { return counts_; }
  std::uint64_t looks_before_puts() const { return looks_before_puts_; }

 private:
  struct Previous {
    std::string_view bytes;
    mvcc::KeyValue kv;
  };

  base::Rope range(const RangeRequest& request, ResponseHeader header);
  base::Rope run_op(const TxnRequest& request, const TxnOp& op);
  bool fits(const std::vector<std::string_view>& kvs);
  std::optional<Previous> previous(std::string_view key);
  std::string_view read(const mvcc::KeyState& state);
  template <typename Value>
  Value or_note_damage(Result<Value> result);

  mvcc::WriteTxn txn_;
  lease::Lessor& lessor_;
  bool wants_responses_;
  const std::size_t max_bytes_;
  std::size_t response_bytes_ = 0;
  Status damage_;
  OperationCounts counts_;
  std::uint64_t looks_before_puts_ = 0;
};

}  // namespace etcd::apply
