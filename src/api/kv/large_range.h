// LargeRange: the answer to a Range or a reading Txn that lists much. It is encoded while it is
// sent, so that it never lies in memory as a whole and its first bytes leave at once.
//
// Owner: the Rope of the response, on its connection's loop. It begins with the ReadView that it
// reads. For a slow client it soon keeps only the db's version, which takes no private memory. But
// the pages of that version cannot be used again, so after kPatienceNs the remainder is copied to
// memory, a part in each pass of the loop, if the memory budget allows that.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <optional>
#include <string>
#include <string_view>

#include "apply/response.h"
#include "base/bytes.h"
#include "mvcc/range.h"
#include "mvcc/read_view.h"
#include "rpc/call.h"
#include "rpc/client_memory.h"
#include "rpc/loop.h"

namespace etcd::api {

class LargeRange final : public base::RopeSource {
 public:
  // From so many bytes of key-values on it pays.
  static constexpr std::size_t kLargeBytes = 256 * 1024;
  static constexpr std::int64_t kPatienceNs = 5'000'000'000;
  static constexpr std::chrono::nanoseconds kViewTime = std::chrono::milliseconds(100);
  // Until then, only a few answers are copied. If this one cannot be copied even then, its client
  // must keep reading: see TurnQueue::add_overdue_answers().
  static constexpr std::chrono::nanoseconds kOverdueTime = std::chrono::seconds(30);
  static constexpr std::size_t kCopiedAtOnce = 1024 * 1024;

  // Bytes of the key-values in the response; looks at each.
  static std::size_t bytes_of(const mvcc::RangeResult& result);

  // Returns the private memory of the result itself.
  static std::size_t memory_of(const mvcc::RangeResult& result);

  // The bytes up to the key-values of one range, and that range.
  struct Section {
    std::string start;
    mvcc::RangeResult result;
    std::size_t kv_bytes;  // What bytes_of() says of the result.
  };
  // There is at least one section, of `view`. On the thread of `loop`, which must outlive it.
  LargeRange(std::deque<Section> sections, mvcc::ReadViewRef view, rpc::Loop& loop,
             rpc::Origin origin);
  ~LargeRange() override;

  std::size_t size() const override { return left_; }
  void append_next(std::size_t count, std::string& out) override;

 private:
  void make(std::size_t count, std::string& out);
  void next_part();
  void on_timer();
  void release_view();
  bool may_copy() const;
  void set_overdue(bool is_overdue);
  void copy_some();
  std::size_t own_memory() const;

  rpc::Loop& loop_;
  const rpc::Origin origin_;
  const std::int64_t begun_ns_;
  rpc::ClientCharge charge_{rpc::MemoryKind::kAnswers};
  bool is_overdue_ = false;
  mvcc::ReadViewRef view_;
  std::optional<bolt::ReadTx> db_;  // After view_, until the remainder is copied.
  std::deque<Section> sections_;  // The first one is being made.
  std::string small_;       // start, a tag or end
  std::string_view part_;   // what is made next, in small_ or in the view
  std::size_t place_ = 0;   // of the key-value whose tag comes after part_
  bool tag_is_out_ = false;  // of that key-value
  std::size_t left_ = 0;    // to be sent: what was copied of it, then what is still to be made
  std::string copied_;
  std::size_t copied_sent_ = 0;
  rpc::Timer patience_;
};

}  // namespace etcd::api
