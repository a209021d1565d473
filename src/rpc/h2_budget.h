// H2Budget: the memory that the requests and answers of one HTTP/2 connection hold, and the
// requests that wait until earlier answers have left.
//
// Requests wait in lines, one for each AnswerSize: a request with a small answer does not wait for
// large answers. An answer that leaves slowly holds requests up for a while only: behind a proxy
// several clients share a connection. Then it counts in an account of its own, which is limited,
// too. Owner: H2Calls, which calls the handlers and sends the answers; this class counts.
// Invariants: a line's queued bytes are the sum of what its streams are charged; requests leave a
// line in the order in which they came.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <list>
#include <vector>

#include "rpc/exchange.h"
#include "rpc/h2_session.h"
#include "rpc/service.h"
#include "rpc/shard.h"

namespace etcd::rpc {

class H2Budget {
 public:
  // About what an exchange costs beside its messages, and what an answer costs beside its bytes.
  static constexpr std::size_t kExchangeBytes = 1024;
  // About what a call costs here, in nghttp2 and in its handler, beside its fields and messages.
  static constexpr std::size_t kCallBytes = 2048;
  // A connection may always have so many small calls of each method. So no flood of one method
  // stops the renewals or the compactions of the same client.
  static constexpr std::uint8_t kGuaranteedCalls = 4;

  // `shard` must outlive it.
  explicit H2Budget(Shard& shard);

  // Sets how many bytes of the exchange's messages are in memory without a reservation. The call
  // itself counts until release(). False if the sum has grown and the memory budget does not allow
  // that: the caller must then end the request.
  bool hold(Exchange& exchange, std::size_t bytes);
  // The exchange is over: none of its request counts any more, and it no longer waits.
  void release(Exchange& exchange);

  // Whether a complete request may go to its handler. If not, it waits until next() returns it.
  bool admit(Exchange& exchange);
  // Makes a complete request wait although its line may have room.
  void enqueue(Exchange& exchange);
  // With kHalf, requests that have waited for answers go on several at a time.
  enum class Limit : std::uint8_t { kHalf, kWhole };
  // True if a request waits in the line, and the line's answers hold no more than the limit.
  bool has_next(AnswerSize size, Limit limit) const {
    const Line& line = lines_[static_cast<std::size_t>(size)];
    return !line.waiting.empty() &&
           fits(line, limit == Limit::kHalf ? 2 * line.queued_bytes : line.queued_bytes);
  }
  // Takes the oldest request out of a line. Null unless has_next().
  Exchange* next(AnswerSize size, Limit limit = Limit::kHalf);

  // Counts what the stream's answer costs until it has left. The first charge chooses the line.
  void charge(H2Stream& stream, AnswerSize size, std::size_t bytes);
  // `bytes` of the answer have left. Returns the line that may have room for requests now.
  AnswerSize discharge(H2Stream& stream, std::size_t bytes);
  // The stream is over: nothing of its answer counts any more. Returns the line that may have room.
  AnswerSize discharge_all(H2Stream& stream);

  // Whether requests wait whose answers may have any size.
  bool has_waiting() const { return !lines_[kAny].waiting.empty(); }
  // The stream's answer is slow: it no longer counts for the requests above, unless it would be too
  // much for the account of slow answers.
  void pass_over(H2Stream& stream);

  // False while so many small answers wait that no more requests should be read. The resets of
  // H2Session::untold_streams() wait with them.
  bool has_room_for_requests(std::size_t untold_streams) const;
  // Returns what the small answers and those resets cost.
  std::size_t small_bytes(std::size_t untold_streams) const;
  // What all answers are charged.
  std::size_t queued_bytes() const;

 private:
  static constexpr std::size_t kAny = static_cast<std::size_t>(AnswerSize::kAny);
  static constexpr std::size_t kSlow = kAnswerSizes;  // no request waits there

  struct Line {
    std::size_t mark;  // above it requests wait
    std::size_t queued_bytes = 0;
    std::list<Exchange*> waiting = {};
  };

  Line& line_of(const Exchange& exchange);
  void subtract(H2Stream& stream, std::size_t bytes);
  // Whose requests may wait for the stream's answer to leave.
  static AnswerSize line_behind(const H2Stream& stream);
  // Returns whether `bytes` are within the line's mark, which is low while memory is short.
  bool fits(const Line& line, std::size_t bytes) const {
    return bytes <= (bytes <= kShortQueueBytes ? line.mark : shard_.queue_limit(line.mark));
  }
  std::uint8_t& guaranteed_calls_of(const Exchange& exchange);
  void count(Exchange& exchange, std::size_t bytes);

  Shard& shard_;
  std::array<Line, kAnswerSizes + 1> lines_;  // by AnswerSize, then kSlow
  std::size_t held_bytes_ = 0;                // of all requests
  ClientCharge charge_{MemoryKind::kRequests};
  std::vector<std::uint8_t> guaranteed_calls_;  // by Method::index, then for plain HTTP
};

}  // namespace etcd::rpc
