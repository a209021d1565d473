// Searches all states of the model, breadth first, so that a trace is a shortest one.
//
// The exit status is 0 if the invariants hold, 1 for a violation, and 2 for invalid options or an
// unfinished search.
#include <algorithm>
#include <deque>
#include <iostream>
#include <string_view>
#include <vector>

#include "steps.h"

namespace etcd::model {

namespace {

enum ExitStatus { kHolds, kViolated, kUndecided };

// It keeps only a hash of 64 bits for each state, with open addressing. 0 marks a free slot.
class StateSet {
 public:
  // Returns whether the state is new.
  bool insert(const State& state) {
    if (2 * size_ > slots_.size()) grow();
    const std::string_view bytes(reinterpret_cast<const char*>(&state), sizeof state);
    const std::uint64_t hash = std::max<std::uint64_t>(1, std::hash<std::string_view>()(bytes));
    std::uint64_t& slot = slot_of(hash);
    if (slot != 0) return false;
    slot = hash;
    ++size_;
    return true;
  }

 private:
  std::uint64_t& slot_of(std::uint64_t hash) {
    const std::size_t mask = slots_.size() - 1;
    std::size_t at = hash & mask;
    while (slots_[at] != 0 && slots_[at] != hash) at = (at + 1) & mask;
    return slots_[at];
  }

  void grow() {
    std::vector<std::uint64_t> old(2 * slots_.size());
    old.swap(slots_);
    for (const std::uint64_t hash : old) {
      if (hash != 0) slot_of(hash) = hash;
    }
  }

  std::vector<std::uint64_t> slots_ = std::vector<std::uint64_t>(1 << 16);
  std::size_t size_ = 0;
};

// How the search has reached a state. States are numbered in the order in which they are found.
struct Origin {
  std::size_t parent;
  Step step;
};

// A leads term 1, and two voters are paired.
State first_state(const Options& options) {
  State state = {};
  for (int id = 0; id < options.members; ++id) {
    state.members[id].term = 1;
    state.members[id].has_voted = true;
  }
  state.members[0].role = Role::kLeader;
  state.led_terms = bit(1);
  if (options.voters == 2 && !options.unpaired) {
    state.tickets[1].object = kOpen;
    for (const int id : {0, 1}) take_ticket(state, id, 1, options);
  }
  normalize(state, options);
  return state;
}

std::vector<Step> trace_to_last(const std::deque<Origin>& origins) {
  std::vector<Step> trace;
  for (std::size_t at = origins.size() - 1; at != 0; at = origins[at].parent)
    trace.push_back(origins[at].step);
  std::ranges::reverse(trace);
  return trace;
}

void print(const Step& step) {
  std::cout << "    ";
  for (const char letter : std::string_view(step.text)) {
    switch (letter) {
      case '@': std::cout << static_cast<char>('A' + step.id); break;
      case '$': std::cout << static_cast<char>('A' + step.value); break;
      case '#': std::cout << step.value; break;
      default: std::cout << letter;
    }
  }
  std::cout << '\n';
}

ExitStatus report(const char* violation, const std::vector<Step>& trace, const Options& options) {
  std::cout << "violated after " << trace.size() << " steps: " << violation << '\n';
  if (options.trace) std::ranges::for_each(trace, print);
  return kViolated;
}

ExitStatus search(const Options& options) {
  const std::size_t max_states = options.millions * std::size_t{1'000'000};
  std::deque<State> queue = {first_state(options)};
  std::deque<Origin> origins(1);
  StateSet seen;
  seen.insert(queue.front());
  std::vector<Successor> successors;
  for (std::size_t current = 0; !queue.empty() && origins.size() <= max_states; ++current) {
    successors.clear();
    Steps::find(queue.front(), options, successors);
    queue.pop_front();
    for (const auto& [state, step, violation] : successors) {
      if (violation == nullptr && !seen.insert(state)) continue;
      origins.push_back({current, step});
      if (violation != nullptr) return report(violation, trace_to_last(origins), options);
      queue.push_back(state);
    }
  }
  std::cout << (queue.empty() ? "holds: all " : "unfinished after ") << origins.size()
            << " states, depth " << trace_to_last(origins).size() << '\n';
  return queue.empty() ? kHolds : kUndecided;
}

}  // namespace

}  // namespace etcd::model

int main(int count, char** arguments) {
  const std::vector<std::string_view> words(arguments + 1, arguments + count);
  const auto options = etcd::model::parse_options(words);
  return options ? etcd::model::search(*options) : etcd::model::kUndecided;
}
