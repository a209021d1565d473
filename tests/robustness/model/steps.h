// Steps: finds all states that can follow one state.
//
// There is no time: any member may campaign, claim, pair or crash at any moment. No step is forced,
// which covers lost messages, partitions, a storage that is down, and a member of Go's etcd.
#pragma once

#include <vector>

#include "state.h"

namespace etcd::model {

// A line of a trace. In the text, @ stands for the acting member, # for the value as a number, and
// $ for the value as a member.
struct Step {
  const char* text;
  int id;
  int value;
};

struct Successor {
  State state;
  Step step;
  const char* violation;  // Null if the step and the state are correct.
};

class Steps {
 public:
  // Appends the successors. Leaves out the steps that change nothing.
  static void find(const State& from, const Options& options, std::vector<Successor>& successors);

 private:
  Steps(const State& from, int id, const Options& options, std::vector<Successor>& successors)
      : from_(from), me_(from.members[id]), id_(id), options_(options), successors_(successors) {}

  // Calls `change` with the acting member in next_, which begins as a copy of from_. The step may
  // cost the `excused` members their ability to continue alone.
  template <typename Change>
  void step(const char* text, int value, Change change, int excused = 0) {
    next_ = from_;
    violation_ = nullptr;
    change(next_.members[id_]);
    finish({text, id_, value}, excused);
  }
  void finish(const Step& step, int excused);
  bool loses_failover(int excused) const;
  int voters() const { return voters_of(me_, options_); }

  // These are in raft_steps.cc.
  void campaign();
  void vote();
  void change_role();
  void receive_entries();
  void append_and_commit();
  void apply_change();
  void propose_change();

  // These are in witness_steps.cc.
  void pass_check();
  void claim();
  void advance_counter();
  void deliver_counters();
  void begin_pairing();
  void continue_pairing();
  bool may_accept(const Offer& offer) const;
  void accept_offers();

  // These are in steps.cc.
  void restart();
  void roll_back();
  bool leaves_proof(int ticket, int size) const;
  void roll_back_to(int ticket, bool has_claimed, int counter);
  void disturb_storage();

  const State& from_;
  const Member& me_;  // The acting member, before the step.
  const int id_;
  const Options& options_;
  std::vector<Successor>& successors_;
  State next_ = {};
  const char* violation_ = nullptr;
};

}  // namespace etcd::model
