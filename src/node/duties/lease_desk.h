// LeaseDesk: answers what clients ask about leases, from the lessor that lives with the state
// machine.
//
// A batch of questions from an I/O thread waits in the apply stage's inbox behind the entries that
// were committed when it was asked. Its answers go back in one batch, once the state that they
// describe is published. Some questions can't be answered yet. They wait here, within the time
// limit:
//  - a renewal of a lease that has expired: until the lease is revoked (an expired lease never
//    comes back), or another member leads;
//  - a renewal of a lease whose remaining TTL is checkpointed: until an entry of the log has made
//    every member forget that TTL;
//  - a question about an unknown lease, if entries are committed that this member has not applied:
//    one of them may grant the lease;
//  - every question, while this member leads but has not applied all entries of earlier terms, or
//    while its replica does not run: another leader may have been elected.
// This thread only copies lists of leases and keys, one part for each question, because raft and
// the log wait for it. The asking thread joins the parts, sorts them and checks permissions.
//
// Owner: the apply thread. Each LeaseQuestions belongs to the thread that asks.
#pragma once

#include <cstdint>
#include <functional>
#include <limits>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <variant>
#include <vector>

#include "lease/lessor.h"
#include "node/board.h"
#include "node/node.h"
#include "node/worker.h"

namespace etcd::node {

template <typename Answer>
struct Answerable {
  base::UniqueFunction<void(Result<Answer>)> done;
  Result<Answer> answer = Answer();
};
struct RenewQuestion : Answerable<std::int64_t> {
  LeaseId id;
  bool waits_for_checkpoint = false;
};
// A lease with the first part of its keys.
struct PartlyDescribed {
  LeaseDescription lease;
  lease::PartPlace more_keys;
};
struct DescribeQuestion : Answerable<PartlyDescribed> {
  LeaseId id;
  LeaseQuestions::Keys keys = LeaseQuestions::Keys::kLeaveOut;
};
struct ListQuestion : Answerable<lease::Part<lease::LeaseEnd>> {
  lease::PartPlace from;
};
struct KeysQuestion : Answerable<lease::Part<std::string>> {
  std::optional<LeaseId> lease;  // none: all
  lease::PartPlace from;
};
using LeaseQuestion = std::variant<RenewQuestion, DescribeQuestion, ListQuestion, KeysQuestion>;

// Posts a job to the thread that asked.
using PostJob = std::function<void(Job)>;

// The questions of one thread in one pass of its loop, or the answers to them.
struct LeaseBatch {
  std::shared_ptr<const PostJob> post;
  std::vector<LeaseQuestion> questions;
};

class LeaseDesk {
 public:
  struct Options {
    std::int64_t timeout_ns = 7'000'000'000;         // of a question that waits
    // If the replica has not run for so long, another leader may have been elected.
    std::int64_t replica_pause_ns = 300'000'000;
  };
  struct Outlets {
    // Proposes, as this term's leader, that all members forget the lease's remaining TTL.
    std::function<void(LeaseId)> clear_checkpoint;
    // Returns how much time the clock has left out, see base/running_clock.h.
    std::function<std::int64_t()> paused_ns = [] { return 0; };
  };

  LeaseDesk(const Options& options, Outlets outlets, const Board& board)
      : options_(options), outlets_(std::move(outlets)), board_(board) {}

  // Between two batches of entries.
  void take_in(LeaseBatch batch, lease::Lessor& lessor, std::int64_t now_ns);
  // Called after the view was published: sends the answers, and tries the waiting questions again.
  // Returns when to call again.
  std::int64_t step(lease::Lessor& lessor, std::int64_t now_ns);
  // Answers all questions with kStopped: those that wait, and those that come later.
  void stop();

 private:
  struct Waiting {
    std::shared_ptr<const PostJob> post;
    LeaseQuestion question;
    LogIndex committed;  // when it was asked
    std::int64_t deadline_ns = 0;
  };
  enum class Standing : std::uint8_t { kPrimary, kUnclear, kOtherLeads };

  // Returns true if the question has its answer.
  bool answer(LeaseQuestion& question, lease::Lessor& lessor, LogIndex committed, std::int64_t now_ns);
  bool answer_renewal(RenewQuestion& question, lease::Lessor& lessor, LogIndex committed, std::int64_t now_ns);
  bool answer_description(DescribeQuestion& question, const lease::Lessor& lessor, LogIndex committed, std::int64_t now_ns);
  bool is_applied(LogIndex index) const { return board_.applied.load() >= index.value; }
  Standing standing(const lease::Lessor& lessor, std::int64_t now_ns) const;
  void put_off(Waiting waiting);
  void look_again(lease::Lessor& lessor, std::int64_t now_ns);
  void add_answered(const std::shared_ptr<const PostJob>& post, LeaseQuestion question);
  void send_off();

  Options options_;
  Outlets outlets_;
  const Board& board_;
  bool stopped_ = false;
  std::vector<LeaseBatch> answered_;  // at most one for each asking thread
  std::vector<Waiting> waiting_;
  std::int64_t look_again_ns_ = std::numeric_limits<std::int64_t>::max();  // while something waits
  LogIndex awaited_{std::numeric_limits<std::uint64_t>::max()};            // the lowest index that something waits for
};

// The side of one asking thread. `push` brings a batch to take_in(), from any thread. The object
// must outlive the answers to describe(), list() and judge_keys(), which may take several
// questions.
class GatheredLeaseQuestions : public LeaseQuestions {
 public:
  GatheredLeaseQuestions(PostJob post, std::function<void(LeaseBatch)> push)
      : post_(std::make_shared<const PostJob>(std::move(post))), push_(std::move(push)) {}

  void renew(LeaseId id, base::UniqueFunction<void(Result<std::int64_t>)> done) override;
  void describe(LeaseId id, Keys keys, base::UniqueFunction<void(Result<LeaseDescription>)> done) override;
  void judge_keys(std::optional<LeaseId> lease, JudgeKey judge, base::UniqueFunction<void(Status)> done) override;
  void list(base::UniqueFunction<void(Result<std::vector<LeaseId>>)> done) override;
  void submit() override;

 private:
  using Leases = std::vector<lease::LeaseEnd>;
  // `keys` come from earlier parts, `lease` has the newest part. They are sorted as they come: to
  // sort a million keys at the end would hold up this thread.
  void add_keys(const lease::PartPlace& from, LeaseId id, LeaseDescription lease, std::set<std::string> keys,
                base::UniqueFunction<void(Result<LeaseDescription>)> done);
  void list_on(const lease::PartPlace& from, Leases leases, base::UniqueFunction<void(Result<std::vector<LeaseId>>)> done);
  void judge_on(const lease::PartPlace& from, std::optional<LeaseId> lease, JudgeKey judge, base::UniqueFunction<void(Status)> done);

  std::shared_ptr<const PostJob> post_;
  std::function<void(LeaseBatch)> push_;
  std::vector<LeaseQuestion> gathered_;
};

}  // namespace etcd::node
