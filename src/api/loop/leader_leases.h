// LeaderLeases: questions about leases on any member. Only the leader knows how long a lease has
// left; a member that does not lead passes the question on to it over the peer port, as etcd does.
//
// This member answers a question itself if it leads. If not, it asks the leader. If the leader does
// not answer, or does not lead any more, the question starts again, every 50 ms until the request
// timeout is over: kTimeout. It also starts again if another member is elected before the leader
// has answered: the old leader may stand still.
//
// Each question that is with the leader has a connection to itself, which serves the next one, too.
// A new leader gets kFirstPlaces questions at once; the others wait here. Each answer that comes
// while others wait makes room for one more, up to kMostPlaces: a leader that is far away takes
// long for each question, but can answer many at a time. The lanes together stay within the
// connections that the member keeps open.
//
// An answer of another leader may speak of keys that this member's view() does not know yet.
// Owner: a lane, on its loop's thread.
#pragma once

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string_view>
#include <vector>

#include "api/fairness/fair_queue.h"
#include "api/options.h"
#include "node/node.h"
#include "rpc/client.h"
#include "rpc/loop.h"

namespace etcd::api {

// Its functions are those of node::LeaseQuestions. Questions that wait take turns by `client`.
class LeaderLeases {
 public:
  using Keys = node::LeaseQuestions::Keys;
  using JudgeKey = node::LeaseQuestions::JudgeKey;

  // `here`: this member's own. `of_all_lanes` counts the questions that are with the leader.
  // All must outlive it.
  LeaderLeases(std::unique_ptr<node::LeaseQuestions> here, node::Node& node, const Options& options,
               rpc::Loop& loop, std::atomic<std::size_t>& of_all_lanes);

  void renew(const rpc::Client& client, LeaseId id,
             base::UniqueFunction<void(Result<std::int64_t>)> done);
  void describe(const rpc::Client& client, LeaseId id, Keys keys,
                base::UniqueFunction<void(Result<node::LeaseDescription>)> done);
  void judge_keys(std::optional<LeaseId> lease, JudgeKey judge,
                  base::UniqueFunction<void(Status)> done) {
    here_->judge_keys(lease, std::move(judge), std::move(done));
  }
  void list(base::UniqueFunction<void(Result<std::vector<LeaseId>>)> done) {
    here_->list(std::move(done));
  }
  void submit() { here_->submit(); }

 private:
  static constexpr std::size_t kFirstPlaces = 16;
  static constexpr std::size_t kMostPlaces = 32;
  // Once all lanes together use so many places, each lane has only its guaranteed places.
  static constexpr std::size_t kSharedPlaces = 64;
  static constexpr std::size_t kGuaranteedPlaces = 4;

  struct Question {
    std::uint64_t client;
    LeaseId id;
    std::optional<Keys> keys;  // none: a renewal, after which as much is left as was granted
    std::int64_t deadline_ns = 0;
    base::UniqueFunction<void(Result<node::LeaseDescription>)> done;
  };
  using SharedQuestion = std::shared_ptr<Question>;

  void ask_here(const SharedQuestion& question);
  void on_own_answer(const SharedQuestion& question, Result<node::LeaseDescription> answer);
  // This member doesn't know, and has a way to the one that does.
  template <typename Answer>
  bool is_for_leader(const Result<Answer>& answer) const {
    return !answer && answer.error().code == Errc::kNotPrimaryLessor && options_.peers.ask;
  }
  void ask_leader(const SharedQuestion& question);
  void send_waiting();
  void send(const SharedQuestion& question, const cluster::Member& leader);
  void on_leaders_answer(std::uint64_t number, const Result<node::PeerResponse>& answer);
  void ask_again_later(const SharedQuestion& question);
  void look_again();
  void start_timer();
  static Result<node::LeaseDescription> read(const Question& question, std::string_view response);

  std::unique_ptr<node::LeaseQuestions> here_;
  node::Node& node_;
  const Options& options_;
  rpc::Loop& loop_;
  std::atomic<std::size_t>& of_all_lanes_;
  FairQueue<std::uint64_t, SharedQuestion>
      waiting_;                         // for a place among those that are with the leader
  MemberId leader_;                     // whom they were put to
  std::map<std::uint64_t, SharedQuestion> with_leader_;
  std::size_t places_ = kFirstPlaces;  // how many may be there
  std::uint64_t sent_ = 0;  // their last number
  std::vector<SharedQuestion> again_;  // when the timer fires
  rpc::Timer timer_;                   // while there are any of these
};

}  // namespace etcd::api
