// LongReads: Ranges, and transactions that only read, over so many keys that they would hold up
// their loop. They are read on the read threads (read_turns.h). A connection has one read fewer
// under way than there are threads, and its next read begins when an answer has left. So a client
// that asks for much and reads little holds few answers. If an answer takes long, the next read
// begins nevertheless: behind a proxy several clients share a connection, and a slow client must
// not hold up the others. Large answers leave one at a time, since a proxy has to hold each
// unfinished answer.
// If the client has no free memory for a large answer (rpc/client_memory.h), the result is dropped,
// and the read is postponed until there is some.
//
// Its tasks run on the loops, and the reading where Options::read_elsewhere has it run.
#pragma once

#include <memory>
#include <unordered_map>

#include "api/calls/call.h"
#include "api/fairness/client_slots.h"
#include "api/kv/read_ranges.h"
#include "apply/read_only.h"
#include "apply/request.h"
#include "mvcc/range.h"
#include "mvcc/read_view.h"

namespace etcd::api {

class LongReads {
 public:
  // More keys than that are read elsewhere: some 0.3 ms of work.
  static constexpr std::int64_t kKeysOnLoop = 2'000;
  // An answer that takes longer to leave no longer holds up the connection's next read...
  static constexpr std::int64_t kSlowNs = 2'000'000'000;
  // ...unless others have taken as long, and all together would have more bytes than that.
  static constexpr std::size_t kMaxSlowBytes = 256 << 20;

  // `context` must outlive it.
  explicit LongReads(Context& context);

  // Answers of more bytes than that wait for each other, so that others of their connection need not wait for all of them.
  static constexpr std::size_t kBytesOnLoop = 4 << 20;

  // Few keys may be many bytes. False also where there is no thread for it.
  bool takes(const rpc::CallInfo& call, std::size_t answer_bytes) const;
  // True if such an answer should be dropped, and the read should wait here for memory.
  bool lacks_memory(const rpc::CallInfo& call, std::size_t answer_bytes) const;
  // Returns how many bytes of records a Range may read on the loop.
  std::size_t max_bytes_on_loop() const {
    return context_.options.read_elsewhere ? kBytesOnLoop : mvcc::RangeOptions().max_bytes;
  }
  // The keys of its compares and of the ranges in both branches count together: which branch is
  // taken takes reading to know. It has passed its checks.
  bool takes(const mvcc::ReadView& view, const apply::TxnRequest& request) const;
  // These read the view that is newest at their turn, if the caller may read it then.
  rpc::Task<Reply> range(Call& call, const apply::RangeRequest& request);
  rpc::Task<Reply> txn(Call& call, const apply::TxnRequest& request);

 private:
  // The queues of one loop. The first two have slots for each client, the others for each connection.
  struct Queues {
    explicit Queues(std::size_t places) : of_clients(places), unanswered(places) {}

    ClientSlots of_clients;    // Each of these reads holds a view.
    ClientSlots postponed{1};  // These wait for memory.
    ClientSlots unanswered;    // These are being read, or their answers are leaving.
    ClientSlots leaving{1};
    std::unordered_map<std::uint64_t, std::size_t> slow_bytes;  // No read waits for these answers.
  };

  template <typename Job>
  rpc::Task<Reply> run(Call& call, Job job);
  template <typename Job>
  rpc::Task<Status> read(Call& call, Queues& queues, Job& job, rpc::ClientCharge& charge);
  static void release_after(Call& call, Queues& queues, Reply& reply);

  Context& context_;
  std::unordered_map<const Lane*, Queues> queues_;
};

// Each checks that the caller may read the keys of a view that was taken before.
Status check_permissions(const Call& call, const apply::RangeRequest& request);
Status check_permissions(const Call& call, const apply::TxnRequest& request);

// Waits until the client has free memory for a large answer.
rpc::Wait<> wait_for_memory(Call& call);

// Encodes the response, and notes its keys. `bytes` is LargeRange::bytes_of(result).
base::Rope range_response(Call& call, const mvcc::RangeOptions& options, mvcc::ReadViewRef&& view,
                          mvcc::RangeResult&& result, std::size_t bytes);
base::Rope txn_response(Call& call, mvcc::ReadViewRef&& view, apply::ReadTxnResult&& result);
// Returns the bytes of its key-values.
std::size_t bytes_of(const apply::ReadTxnResult& result);

// Returns how many keys the range looks at, or `limit` if that is fewer.
std::int64_t keys_read(const mvcc::ReadView& view, const mvcc::RangeOptions& options,
                       std::int64_t limit);
// The same for all of the ranges, with a limit of one more than LongReads::kKeysOnLoop.
std::int64_t keys_read(const mvcc::ReadView& view, const ReadRanges& ranges);
// Returns about how many keys a range has looked at that has counted `count`.
std::int64_t keys_read(const mvcc::RangeOptions& options, std::int64_t count);

// Whether a range has, or counts, so many keys that it would hold up its loop, and there is a thread for it: Options::read_elsewhere.
bool is_long(const Context& context, const mvcc::ReadView& view, const mvcc::RangeOptions& options);

}  // namespace etcd::api
