// WriteAnswers: finds out how much memory the answer of a write will take, before it is proposed.
//
// A write of a few bytes may return many records, through `prev_kv` or the ranges of a Txn. Its
// answer cannot be dropped and made again as a read's can, so the write has to wait before it
// enters the log. To look up the records costs time. So it is left out while all such writes in
// flight would fit even if each of their keys had the largest value.
//
// Owner: Kv. Any thread.
#pragma once

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <vector>

#include "api/context.h"
#include "apply/request.h"
#include "mvcc/range.h"
#include "rpc/client_memory.h"

namespace etcd::api {

// The ranges whose records a write may return. They point into the request.
using ReturnedRanges = std::vector<mvcc::RangeOptions>;
ReturnedRanges returned_ranges(const apply::PutRequest& request);
ReturnedRanges returned_ranges(const apply::DeleteRangeRequest& request);
ReturnedRanges returned_ranges(const apply::TxnRequest& request);

class WriteAnswers {
 public:
  // A write keeps it until it is answered.
  class Claim {
   public:
    Claim(std::atomic<std::int64_t>& unmeasured_keys, std::int64_t keys);
    explicit Claim(std::size_t bytes) : bytes_(bytes) {}
    ~Claim();
    Claim(const Claim&) = delete;
    Claim& operator=(const Claim&) = delete;

    // Only a large answer waits for memory.
    bool is_large() const { return bytes_ > rpc::kMaxLightBytes; }
    void charge(const std::shared_ptr<rpc::Account>& account) { charge_.set(account, bytes_); }

   private:
    std::atomic<std::int64_t>* unmeasured_keys_ = nullptr;
    std::int64_t keys_ = 0;
    std::size_t bytes_ = 0;
    rpc::ClientCharge charge_{rpc::MemoryKind::kAnswers};
  };

  // `context` must outlive it, and it must outlive its claims.
  explicit WriteAnswers(const Context& context) : context_(context) {}

  // Returns null if there are no ranges. The size is that of the newest view.
  std::unique_ptr<Claim> claim(const ReturnedRanges& ranges, const base::MemoryBudget& budget);

 private:
  const Context& context_;
  std::atomic<std::int64_t> unmeasured_keys_ = 0;
};

}  // namespace etcd::api
