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
// Called on the loops; the reading runs where Options::read_elsewhere has it run. Invariant:
// whoever is in a line is started once, in order.
#pragma once

#include <deque>
#include <map>
#include <memory>
#include <mutex>
#include <variant>
#include <vector>

#include "api/auth/callers.h"
#include "api/context.h"
#include "api/read_ranges.h"
#include "api/replies.h"
#include "apply/operation_counts.h"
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

  // All must outlive it. It must outlive what it has given to Options::read_elsewhere.
  LongReads(Context& context, Callers& callers, const Replies& replies);
  ~LongReads();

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
  // On the call's loop. `request` looks into the call's bytes. The newest view at the time of reading is read, if the caller may read it then.
  void run(rpc::UnaryCall call, const apply::RangeRequest& request);
  void run(rpc::UnaryCall call, apply::TxnRequest request);

 private:
  struct RangeJob;
  struct TxnJob;
  struct Read;
  using Peer = std::shared_ptr<const rpc::Peer>;
  using Job = std::variant<RangeJob, TxnJob>;
  struct Line {
    std::deque<std::unique_ptr<Read>> reads;
    bool is_sending = false;     // A large answer is leaving.
    std::vector<Read*> unsent;   // These reads are done, and wait for that answer.
    std::size_t slow_bytes = 0;  // of slow answers, for which no read waits
  };

  std::size_t max_reads_of_line() const { return context_.options.read_threads - 1; }
  void enqueue(rpc::UnaryCall call, Job job);
  void start(Read& read);
  void wait_for_memory(Read& read);
  void submit(Read& read);
  Status check_caller(const Read& read);
  bool try_to_carry_out(Read& read);
  void carry_out(Read& read);
  void finish(Read& read);
  void answer_in_turn(Read& read);
  void answer(Read& read, RangeJob& job);
  void answer(Read& read, TxnJob& job);
  void reply(Read& read, RequestType type, Result<base::Rope> response, std::int64_t count);
  std::unique_ptr<base::RopeSource> watched(base::Rope answer, const Read& read);
  bool pass_over(const Peer& peer, std::size_t bytes);
  void forget_slow(const Peer& peer, std::size_t bytes);
  void next(const Peer& peer);

  Context& context_;
  Callers& callers_;
  const Replies& replies_;
  std::mutex mutex_;
  // By connection. The first max_reads_of_line() places of a line are being read or, once they are
  // empty, being sent. A line without reads stays while it has slow answers.
  std::map<Peer, Line> lines_;
};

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
