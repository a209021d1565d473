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

#include "api/context.h"
#include "api/kv/read_ranges.h"
#include "rpc/client_memory.h"

namespace etcd::api {

class WriteAnswers {
 public:
  using KeyCount = std::atomic<std::int64_t>;
  // A write keeps it until it is answered.
  class Claim {
   public:
    Claim(std::shared_ptr<KeyCount> unmeasured_keys, std::int64_t keys);
    explicit Claim(std::size_t bytes) : bytes_(bytes) {}
    ~Claim();
    Claim(const Claim&) = delete;
    Claim& operator=(const Claim&) = delete;

    // Only a large answer waits for memory.
    bool is_large() const { return bytes_ > rpc::kMaxLightBytes; }
    void charge(const std::shared_ptr<rpc::Account>& account) { charge_.promise(account, bytes_); }

   private:
    std::shared_ptr<KeyCount> unmeasured_keys_;
    std::int64_t keys_ = 0;
    std::size_t bytes_ = 0;
    rpc::ClientCharge charge_{rpc::MemoryKind::kAnswers};
  };

  // `context` must outlive it.
  explicit WriteAnswers(const Context& context) : context_(context) {}

  // Returns null if there are no ranges. The size is that of the newest view.
  std::unique_ptr<Claim> claim(const ReadRanges& ranges, const base::MemoryBudget& budget);

 private:
  const Context& context_;
  const std::shared_ptr<KeyCount> unmeasured_keys_ = std::make_shared<KeyCount>(0);
};

}  // namespace etcd::api
