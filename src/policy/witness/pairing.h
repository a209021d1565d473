// Pairing: gives both members a new ticket. The leader drives it, and the follower answers offers.
// README.md has the steps, and why each is needed.
//
// Owner: Witness. All functions run as jobs.
#pragma once

#include <chrono>
#include <functional>
#include <optional>
#include <vector>

#include "policy/witness/admission.h"
#include "policy/witness/own_ticket.h"
#include "policy/witness/partner.h"
#include "policy/witness/races.h"

namespace etcd::policy {

class Pairing {
 public:
  // `wake` asks for another step soon.
  Pairing(const RunningMember& member, WitnessStorage& storage, OwnTicket& own,
          Admission& admission, std::function<void()> wake);

  // `may_begin` says that the partner keeps up, so that a barrier would commit.
  void step(const PairView& view, bool may_begin);
  // Answers a request of the partner.
  void serve(const WitnessRequest& request, std::function<void(const WitnessReply&)> respond);

  bool is_paired() const;
  bool is_under_way() const { return attempt_.has_value(); }
  bool is_storage_shared() const { return is_storage_shared_; }
  // Why the last attempt has failed. It is empty after a success.
  const std::string& failure() const { return failure_; }
  const Partner& partner() const { return partner_; }

 private:
  struct Attempt {
    Term term;
    MemberId partner;
    std::string partners_word;
    std::chrono::nanoseconds deadline;
    ticket::Name name = {};
    std::string own_word = {};  // It changes if this member's ticket or its voters do.
    LogIndex barrier = {};      // It is 0 until the barrier is applied.
  };
  using Step = void (Pairing::*)();

  void ask_partner(MemberId partner);
  void begin(const WitnessReply& partner);
  void settle();
  void create_ticket();
  void give_up_ticket();
  void append_barrier();
  void offer();
  void take_answer(const WitnessReply& answer);
  void end(const Status& outcome);
  bool is_attempt_current() const;
  // Returns a callback that continues the attempt with `next`, or ends it after an error.
  std::function<void(const Status&)> then(Step next);

  void accept(const WitnessRequest& offer, const std::function<void(const WitnessReply&)>& respond);
  bool may_accept(const WitnessRequest& offer) const;
  bool may_pair() const;
  WitnessReply describe_self() const;

  const RunningMember& member_;
  WitnessStorage& storage_;
  OwnTicket& own_;
  Admission& admission_;
  const std::function<void()> wake_;
  Partner partner_{member_};
  Races races_{member_, storage_, partner_};
  PairView view_;
  bool may_begin_ = false;
  std::optional<Attempt> attempt_;
  bool is_waiting_ = false;  // A request or a step of the attempt is under way.
  std::chrono::nanoseconds asked_at_ = {};
  std::chrono::nanoseconds next_attempt_ = {};
  MemberId raced_with_;
  bool is_storage_shared_ = true;
  std::string failure_;
  std::vector<ticket::Name> garbage_;  // The partner may have these until a pairing succeeds.
};

}  // namespace etcd::policy
