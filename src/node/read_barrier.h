// ReadBarrier: makes linearizable reads wait until this member has applied all that was committed
// when they asked.
//
// A question (raft ReadIndex) carries the readers that had asked before it was sent, and its answer
// serves no later ones. Those wait for the next question. That is sent when all are answered, or
// after a pause: 2 ms, or an eighth of the age of the oldest open question. So batches stay large
// on a fast network, and few questions are in flight on a slow one. A question that stays
// unanswered, or that its leader can't answer any more, is asked again with a fresh context.
//
// Owner: the replica stage. Invariant: each callback runs once - with success only after applied >=
// the index learnt by a question sent after it asked.
#pragma once

#include <cstdint>
#include <deque>
#include <optional>
#include <vector>

#include "base/bytes.h"
#include "base/ids.h"
#include "base/result.h"
#include "base/unique_function.h"
#include "node/outage.h"

namespace etcd::node {

using BarrierCallback = base::UniqueFunction<void(Status)>;

class ReadBarrier {
 public:
  struct Reader {
    std::int64_t deadline_ns = 0;
    BarrierCallback done;
    std::int64_t asked_ns = 0;
    std::uint64_t question = 0;  // the first that was sent for it; the barrier's own
    std::int64_t sent_ns = 0;    // of that question
    Requester requester = Requester::kMember;
  };
  // Questions, not readers.
  struct Counts {
    std::uint64_t failed = 0;     // were not answered by their leader
    std::uint64_t repeated = 0;   // asked again
    std::uint64_t late = 0;       // answered when no reader waited for it any more
    std::uint64_t timed_out = 0;  // given up, since all their readers had
  };

  // Questions are numbered from `first_question`: above all that an earlier life of this member may have asked, whose answers may still come.
  explicit ReadBarrier(std::uint64_t first_question = 0) : question_(first_question) {}

  void ask(Reader reader) { asking_.push_back(std::move(reader)); }
  // The context of the question to send now, if there is one: see above.
  std::optional<base::SharedBytes> next_question(std::int64_t now_ns);
  // The answer to the question with this context.
  void answered(const base::SharedBytes& context, LogIndex index);
  // The question will not be answered: its readers need another one.
  void dropped(const base::SharedBytes& context);
  // Another member leads than when the question was sent, or none: likewise.
  void leader_changed();
  // Readers wait for whom next_question() has one.
  bool has_unasked() const { return !under_way_ && !asking_.empty(); }
  // Fails the member's own readers that have asked by then, and for which no question was sent.
  // Clients wait until their deadline, as in etcd.
  void refuse_unasked(std::int64_t asked_by_ns, const Error& error);
  // Runs the callbacks of all whose index is applied.
  void applied(LogIndex index);
  // Fails those whose deadline has passed with kTimeout.
  void expire(std::int64_t now_ns);
  // Fails the readers that the outage sends to another member.
  void send_away(Outage outage);
  void fail_all(const Error& error);

  // When next_question() or expire() have something to do again, if nothing else happens.
  std::int64_t wake_at_ns() const;
  const Counts& counts() const { return counts_; }

 private:
  struct Confirmed {
    LogIndex index;
    std::vector<Reader> readers;
  };

  std::int64_t repeat_at_ns() const;
  std::int64_t next_question_ns() const;
  void take_back();
  void fail_readers(std::vector<Reader>& readers, const Error& error);
  // Returns true if that leaves no reader for the question that was under way.
  template <typename Condition>
  bool fail_everywhere(Condition condition, const Error& error);
  template <typename Condition>
  void fail_those(std::vector<Reader>& readers, Condition condition, const Error& error);

  std::vector<Reader> asking_;           // no question sent for them yet
  std::vector<Reader> in_flight_;        // wait for the answer to a question, in order of these
  std::deque<Confirmed> confirmed_;      // wait for apply, by index
  std::uint64_t question_;               // number of the last question
  bool under_way_ = false;
  std::int64_t sent_ns_ = 0;
  std::int64_t repeated_ns_ = 0;
  LogIndex applied_;
  Counts counts_;
};

}  // namespace etcd::node
