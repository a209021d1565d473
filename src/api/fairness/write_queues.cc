#include "api/fairness/write_queues.h"

#include <algorithm>
#include <utility>

#include "rpc/turns.h"

namespace etcd::api {

namespace {

// A lane is not notified of the end of a pause or of another lane's burst, so it looks that often.
constexpr std::chrono::milliseconds kHeavyPollInterval{1};
constexpr std::chrono::milliseconds kExpiryInterval{100};

bool is_heavy_write(std::int64_t cost) {
  return cost > WriteWindow::kMaxLightCost;
}

std::optional<Error> reason_to_drop(const rpc::Origin& origin, const node::Proposal& proposal,
                                    node::Outage outage, std::chrono::nanoseconds now) {
  if (now.count() >= proposal.deadline_ns) return Error{Errc::kTimeout};
  if (origin.is_canceled != nullptr && *origin.is_canceled) return Error{Errc::kCanceled};
  if (origin.turns != nullptr && origin.turns->is_closed()) return Error{Errc::kCanceled};
  if (node::is_sent_away(proposal.requester, outage)) return node::error_of(outage);
  return std::nullopt;
}

}  // namespace

void WriteQueues::write(const rpc::Origin& origin, std::int64_t cost, node::Proposal proposal,
                        std::chrono::nanoseconds now, WritePurpose purpose) {
  const node::Outage outage = deps_.status().outage;
  if (node::is_sent_away(proposal.requester, outage))
    return proposal.done(fail(node::error_of(outage)));
  const rpc::Client& client = origin.account->client;
  note_active(client, now);
  Flow& flow = flow_of(client.id, purpose);
  follow_term(flow);
  if (flow.queue.empty() && has_room(flow) && (!is_heavy_write(cost) || admits_heavy(flow, now))) {
    return propose(flow, cost, std::move(proposal), now);
  }
  const std::int64_t limit_ns = (now + deps_.timeout).count();
  if (proposal.deadline_ns == 0 || proposal.deadline_ns > limit_ns) proposal.deadline_ns = limit_ns;
  enqueue(flow, {origin, cost, std::move(proposal), now});
}

// Idle flows are removed whenever the number of flows has doubled.
WriteQueues::Flow& WriteQueues::flow_of(std::uint64_t client, WritePurpose purpose) {
  const std::uint64_t key = purpose == WritePurpose::kData ? client : ~client;
  if (last_flow_ != nullptr && last_flow_->key == key) return *last_flow_;
  if (flows_.size() >= sweep_at_) {
    std::erase_if(flows_, [](const auto& entry) {
      return entry.second->flight->weight == 0 && !entry.second->is_backlogged;
    });
    sweep_at_ = 2 * flows_.size() + 64;
  }
  std::unique_ptr<Flow>& flow = flows_[key];
  if (flow == nullptr) {
    flow = std::make_unique<Flow>();
    flow->key = key;
    flow->client = client;
  }
  last_flow_ = flow.get();
  return *flow;
}

// Keys are hashes, so the sum with a term is as unlikely to collide as they are.
void WriteQueues::follow_term(Flow& flow) {
  const Term term = deps_.status().term;
  if (flow.flight != nullptr && flow.flight->term == term) return;
  flow.flight = std::make_shared<Flight>();
  flow.flight->term = term;
  flow.flight->window = deps_.windows.window_of(flow.key + term.value);
}

bool WriteQueues::has_room(const Flow& flow) const {
  const Flight& flight = *flow.flight;
  return flight.window->weight < WriteWindow::kSize ||
         flight.weight * static_cast<std::int64_t>(deps_.windows.lanes()) < WriteWindow::kSize;
}

// If heavy writes filled the memory for unflushed changes, the node would refuse all clients.
bool WriteQueues::admits_heavy(const Flow& flow, std::chrono::nanoseconds now) const {
  return !deps_.status().is_flush_behind &&
         flow.flight->window->admits_heavy(
             {deps_.lane, deps_.windows.lanes(), flow.flight->last_burst}, now);
}

void WriteQueues::propose(Flow& flow, std::int64_t cost, node::Proposal proposal,
                          std::chrono::nanoseconds now) {
  check_others(flow, now);
  const bool is_shared = flow.others == WriteWindow::Others::kActive;
  const std::int64_t weight =
      std::max(cost, is_shared ? WriteWindow::kMinSharedWeight : WriteWindow::kMinWeight);
  Flight& flight = *flow.flight;
  flight.weight += weight;
  flight.window->weight += weight;
  if (is_heavy_write(cost)) flight.last_burst = flight.window->begin_heavy(cost, flow.others, now);
  proposal.done = [this, kept = flow.flight, cost, weight,
                   done = std::move(proposal.done)](Result<base::Rope> response) mutable {
    release(*kept, cost, weight);
    done(std::move(response));
  };
  deps_.proposer.propose(std::move(proposal));
}

// The writes of one pass have the same time, so they share one look at the other lanes.
void WriteQueues::check_others(Flow& flow, std::chrono::nanoseconds now) const {
  if (std::exchange(flow.others_checked, now) == now) return;
  const auto foreign = deps_.status().foreign_entry_at;
  const bool are_active = (foreign && now - *foreign < WriteWindows::kActiveFor) ||
                          deps_.windows.are_others_active(flow.client, now);
  flow.others = are_active ? WriteWindow::Others::kActive : WriteWindow::Others::kIdle;
}

// Any thread.
void WriteQueues::release(Flight& flight, std::int64_t cost, std::int64_t weight) {
  if (is_heavy_write(cost)) flight.window->end_heavy(cost, deps_.clock);
  flight.window->weight -= weight;
  flight.weight -= weight;
  if (wants_wake_ && wants_wake_.exchange(false)) deps_.wake();
}

void WriteQueues::enqueue(Flow& flow, Waiting write) {
  const rpc::TurnQueue* const connection = write.origin.turns.get();
  flow.queue.push(connection, std::move(write));
  if (!std::exchange(flow.is_backlogged, true)) backlogged_.push_back(&flow);
}

// The wake is requested before the windows are looked at, so that no release goes unnoticed.
// Callbacks may write, so backlogged_ may grow meanwhile.
std::chrono::nanoseconds WriteQueues::serve() {
  wants_wake_ = true;
  const std::chrono::nanoseconds now(deps_.clock.monotonic_ns());
  const bool expires = now >= next_expiry_;
  if (expires) next_expiry_ = now + kExpiryInterval;
  bool polls = false;
  for (std::size_t i = 0; i < backlogged_.size(); ++i) {
    Flow& flow = *backlogged_[i];
    follow_term(flow);
    if (expires) drop_unwanted(flow, now);
    polls |= serve(flow, now);
  }
  std::erase_if(backlogged_, [](Flow* flow) {
    flow->is_backlogged = !flow->queue.empty();
    return !flow->is_backlogged;
  });
  return polls ? now + kHeavyPollInterval : next_expiry_;
}

// Returns true if the window is not full, but the next writes are heavy and have to wait.
bool WriteQueues::serve(Flow& flow, std::chrono::nanoseconds now) {
  while (!flow.queue.empty() && has_room(flow)) {
    const bool takes_heavy = admits_heavy(flow, now);
    std::optional<Waiting> write = flow.queue.pop_if(
        [&](const Waiting& first) { return takes_heavy || !is_heavy_write(first.cost); });
    if (!write) return true;
    end_wait(flow, std::move(*write), now);
  }
  return false;
}

void WriteQueues::drop_unwanted(Flow& flow, std::chrono::nanoseconds now) {
  const auto is_unwanted = [&](const Waiting& write) {
    return reason_to_drop(write.origin, write.proposal, deps_.status().outage, now).has_value();
  };
  for (Waiting& write : flow.queue.take_while(is_unwanted)) end_wait(flow, std::move(write), now);
}

void WriteQueues::end_wait(Flow& flow, Waiting write, std::chrono::nanoseconds now) {
  write.origin.account->add_waited(now - write.since);
  if (const auto reason =
          reason_to_drop(write.origin, write.proposal, deps_.status().outage, now)) {
    return write.proposal.done(fail(*reason));
  }
  deps_.windows.note_active(deps_.lane, flow.client, now);
  propose(flow, write.cost, std::move(write.proposal), now);
}

}  // namespace etcd::api
