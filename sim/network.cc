#include "sim/network.h"

#include <algorithm>

#include "base/check.h"
#include "mvcc/testing/damaged_records.h"
#include "node/report_damage.h"
#include "raft/message_codec.h"
#include "sim/member.h"

namespace etcd::sim {

namespace {

// A message as the other side gets it from the wire.
raft::Message through_the_wire(const raft::Message& message) {
  base::Rope bytes;
  raft::encode(message, bytes);
  auto decoded = raft::decode_message(base::SharedBytes(bytes.flatten()));
  CHECK(decoded && *decoded == message);
  return std::move(*decoded);
}

std::size_t entry_bytes(const raft::Message& message) {
  if (const auto* append = std::get_if<raft::AppendRequest>(&message.body))
    return raft::payload_bytes(append->entries);
  std::size_t bytes = 0;
  if (const auto* proposal = std::get_if<raft::Proposal>(&message.body)) {
    for (const raft::ProposedEntry& entry : proposal->entries) bytes += entry.data.size();
  }
  return bytes;
}

}  // namespace

Network::Network(Scheduler& scheduler, Trace& trace, const Profile& profile, std::uint64_t seed)
    : scheduler_(scheduler), trace_(trace), profile_(profile), rng_(seed) {}

void Network::add(Member& member) {
  members_[member.id()] = &member;
  by_url_[member.peer_url()] = &member;
}

void Network::cut(Member& from, Member& to) {
  cuts_[{from.number(), to.number()}] = true;
  trace_.add(scheduler_.now_ns(), from.number(), "is cut off from", static_cast<std::uint64_t>(to.number()));
  if (rng_.one_in(2)) refuse(from, to);  // by something on the way
}

void Network::close_port(Member& from, Member& to) {
  closed_ports_.emplace(from.number(), to.number());
  trace_.add(scheduler_.now_ns(), from.number(), "cannot dial",
             static_cast<std::uint64_t>(to.number()));
}

void Network::drop_large(Member& one, Member& other, std::size_t max_bytes) {
  max_bytes_[std::minmax({one.number(), other.number()})] = max_bytes;
  trace_.add(scheduler_.now_ns(), one.number(), "loses large messages to and from",
             static_cast<std::uint64_t>(other.number()));
}

void Network::mend_all() {
  cuts_.clear();
  closed_ports_.clear();
  max_bytes_.clear();
  queues_.clear();
}

bool Network::is_cut(const Member& from, const Member& to) const {
  return cuts_.contains({from.number(), to.number()}) ||
         (closed_ports_.contains({from.number(), to.number()}) &&
          closed_ports_.contains({to.number(), from.number()}));
}

bool Network::can_dial(const Member& from, const Member& to) const {
  return !is_cut(from, to) && !is_cut(to, from) &&
         !closed_ports_.contains({from.number(), to.number()});
}

bool Network::fits(const Member& from, const Member& to, std::size_t bytes) const {
  const auto found = max_bytes_.find(std::minmax({from.number(), to.number()}));
  return found == max_bytes_.end() || bytes <= found->second;
}

bool Network::is_sound(const Member& leader, const Member& follower) const {
  return follower.is_up() && can_dial(follower, leader) && fits(leader, follower, SIZE_MAX);
}

node::Link Network::link(const Member& from, MemberId to) const {
  const auto found = members_.find(to);
  if (found == members_.end()) return {};
  const Member& other = *found->second;
  const auto breaks = breaks_.find({other.number(), from.number()});
  return {.is_dialled = other.is_up() && can_dial(from, other),
          .has_dialled_in = other.is_up() && can_dial(other, from),
          .breaks = breaks == breaks_.end() ? 0 : breaks->second,
          .takes_bound_proposals = other.is_up() && !other.runs_without_index_files(),
          .is_replica = profile_.replicas};
}

void Network::fill_queue(Member& to, std::int64_t most_ns) {
  queues_[to.number()] = {scheduler_.now_ns(), most_ns};
  trace_.add(scheduler_.now_ns(), to.number(), "gets messages later and later, up to ns",
             static_cast<std::uint64_t>(most_ns));
}

// Slowly enough for heartbeats to come before an election does.
std::int64_t Network::queued_ns(const Member& to) const {
  const auto found = queues_.find(to.number());
  if (found == queues_.end()) return 0;
  return std::min(found->second.most_ns, (scheduler_.now_ns() - found->second.since_ns) / 2);
}

// From where `from` is, it looks as if the other's process had ended.
void Network::refuse(Member& from, Member& to) {
  scheduler_.after(latency_ns(), [&from, to = to.id(), life = from.life()] {
    if (from.life() == life) from.run([&](node::LocalNode& node) { node.gone(to); });
  });
}

bool Network::passes(Member& from, Member& to) {
  if (is_cut(from, to)) return false;
  return calm_ || profile_.lose_one_in == 0 || !rng_.one_in(profile_.lose_one_in);
}

std::int64_t Network::latency_ns() {
  return profile_.latency_ns + static_cast<std::int64_t>(rng_.below(static_cast<std::uint64_t>(profile_.jitter_ns) + 1));
}

// A message that can't be sent is lost, and now and then its sender hears of that.
void Network::send(Member& from, raft::Message message) {
  const auto found = members_.find(message.to);
  if (found == members_.end()) return;
  Member& to = *found->second;
  if (!passes(from, to) || !to.is_up()) {
    if (!rng_.one_in(4)) return;
    return scheduler_.after(latency_ns(), [&from, to = message.to, life = from.life()] {
      if (from.life() == life) from.run([&](node::LocalNode& node) { node.unreachable(to); });
    });
  }
  if (!fits(from, to, entry_bytes(message))) {
    ++breaks_[{from.number(), to.number()}];
    return;
  }
  if (profile_.encodes_messages) message = through_the_wire(message);
  // A connection never delivers twice; what raft itself may say again is repeated here. A proposal is said once: twice it would be two.
  const bool is_proposal = std::holds_alternative<raft::Proposal>(message.body);
  if (!is_proposal && !calm_ && profile_.repeat_one_in != 0 && rng_.one_in(profile_.repeat_one_in)) deliver(from, to, message);
  deliver(from, to, std::move(message));
}

void Network::deliver(Member& from, Member& to, raft::Message message) {
  std::int64_t at_ns = scheduler_.now_ns() + latency_ns() + queued_ns(to);
  if (profile_.reorders && rng_.one_in(20)) {
    at_ns += static_cast<std::int64_t>(rng_.below(static_cast<std::uint64_t>(2 * kSecond)));  // a straggler
  } else if (!profile_.reorders) {
    std::int64_t& last_ns = last_arrival_ns_[{from.number(), to.number()}];
    at_ns = last_ns = std::max(at_ns, last_ns);
  }
  scheduler_.at(at_ns, [this, &from, &to, message = std::move(message)]() mutable {
    if (cuts_.contains({from.number(), to.number()}) || (filter_ && !filter_(from, to, message))) return;
    if (message.to != to.id()) return;  // The member has a new id.
    // The connection for which a bound proposal was meant has ended with the other program.
    const auto* const proposal = std::get_if<raft::Proposal>(&message.body);
    if (proposal != nullptr && proposal->bound_term != Term(0) && to.runs_without_index_files())
      return;
    trace_.add(scheduler_.now_ns(), to.number(), "gets message of kind", message.body.index(), message.term.value);
    to.deliver(std::move(message));
  });
}

Member* Network::find_by_url(const std::vector<std::string>& urls) const {
  const auto found = urls.empty() ? by_url_.end() : by_url_.find(urls.front());
  return found == by_url_.end() ? nullptr : found->second;
}

void Network::ask(Member& from, node::PeerRequest request,
                  std::function<void(Result<node::PeerResponse>)> done) {
  const auto answer = [&from, life = from.life(), done = std::move(done),
                       is_done = std::make_shared<bool>()](Result<node::PeerResponse> response) {
    if (from.life() != life || std::exchange(*is_done, true)) return;
    from.run_process([&] { done(std::move(response)); });
  };
  scheduler_.after(request.timeout.count(), [answer] { answer(fail(Errc::kTimeout)); });
  Member* const to = find_by_url(request.urls);
  if (to == nullptr || closed_ports_.contains({from.number(), to->number()}) || !passes(from, *to))
    return;
  if (!fits(from, *to, request.body.size())) return;
  scheduler_.after(latency_ns() + queued_ns(*to), [this, &from, to, request, answer] {
    to->serve(request, [this, &from, to, answer](const Result<node::PeerResponse>& response) {
      if (!passes(*to, from)) return;
      scheduler_.after(latency_ns(), [answer, response] { answer(response); });
    });
  });
}

// The db is ahead of the snapshot then. The members are those of either: 3.6 names the
// former's, 3.7 the latter's.
void Network::send_as_go(const Member& from, raft::Message& message) {
  raft::SnapshotMetadata& metadata =
      std::get<raft::InstallSnapshot>(message.body).snapshot.metadata;
  const LogIndex compacted = from.raft_status().compacted;
  auto position = find_position_(compacted, metadata.index, rng_);
  if (!position) return;
  const raft::ConfState& then = position->conf_state;
  const bool knows_receiver =
      std::ranges::count(then.voters, message.to) + std::ranges::count(then.learners, message.to) >
      0;
  if (!knows_receiver || rng_.one_in(2)) position->conf_state = metadata.conf_state;
  trace_.add(scheduler_.now_ns(), from.number(), "says that its db is at", position->index.value,
             metadata.index.value);
  metadata = std::move(*position);
}

void Network::send_snapshot(Member& from, node::OutgoingSnapshot snapshot) {
  if (profile_.go_members && rng_.one_in(2)) send_as_go(from, snapshot.message);
  const std::uint64_t number = ++transfers_begun_;
  const auto found = members_.find(snapshot.message.to);
  CHECK(found != members_.end(), snapshot.message.to);
  Member& to = *found->second;
  trace_.add(scheduler_.now_ns(), from.number(), "sends a snapshot to", static_cast<std::uint64_t>(to.number()),
             std::get<raft::InstallSnapshot>(snapshot.message.body).snapshot.metadata.index.value);
  transfers_.emplace(number, Transfer{&from, &to, to.life(), std::move(snapshot.message), bolt::SnapshotReader(std::move(snapshot.db)), nullptr, 0});
  transfers_.at(number).put_to_damage = std::exchange(put_to_damage_, std::nullopt);
  scheduler_.after(latency_ns(), [this, number] { send_next_part(number); });
}

Network::Sending Network::sending_to(const Member& member) const {
  for (const auto& [number, transfer] : transfers_) {
    if (transfer.to == &member) return {transfer.from, transfer.parts};
  }
  return {};
}

void Network::send_next_part(std::uint64_t number) {
  const auto found = transfers_.find(number);
  if (found == transfers_.end()) return;
  Transfer& transfer = found->second;
  Member& to = *transfer.to;
  const Member& from = *transfer.from;
  if (is_cut(from, to) || closed_ports_.contains({from.number(), to.number()}) ||
      !fits(from, to, SIZE_MAX) || to.life() != transfer.to_life)
    return finish(number, false);
  const bool listens = to.is_up() || (to.is_repairing() && node::is_for_repair(transfer.message));
  if (!listens || to.id() != transfer.message.to) return finish(number, false);
  const auto read = transfer.db.next(std::max<std::uint64_t>(4096, transfer.db.total_bytes() / 6));
  if (!read) {
    transfer.from->run([&](node::LocalNode& node) {
      node::report_damage(node.integrity(), node::Finder::kSnapshot, read.error());
    });
    if (transfers_.contains(number)) finish(number, false);
    return;
  }
  std::string part(*read);
  if (transfer.put_to_damage &&
      mvcc::testing::flip_revision(part, *transfer.put_to_damage, rng_.below(64))) {
    transfer.is_damaged = true;
    ++snapshots_damaged_;
  }
  Status taken;
  bool arrived = false;
  // It may end the receiver's process, and with it this transfer.
  to.run_process([&] {
    if (!transfer.receiver) {
      auto begun = to.begin_receiving(transfer.message);
      taken = begun ? Status() : Status(fail(begun.error()));
      if (begun) transfer.receiver = std::move(*begun);
    }
    if (taken) taken = part.empty() ? transfer.receiver->finish() : transfer.receiver->write(part);
    arrived = part.empty() && taken.has_value();
  });
  if (!transfers_.contains(number)) return;
  if (!taken && to.life() == transfer.to_life && !transfer.is_damaged) {
    to.check_refusal(taken.error());
  }
  ++transfer.parts;
  if (!taken || arrived) return finish(number, arrived);
  scheduler_.after(latency_ns() * 2, [this, number] { send_next_part(number); });
}

// The receiver's raft hears of it, sometimes late; the sender of how it ended.
void Network::finish(std::uint64_t number, bool arrived) {
  Transfer transfer = std::move(transfers_.at(number));
  transfers_.erase(number);
  Member& from = *transfer.from;
  Member& to = *transfer.to;
  const raft::ReportSnapshot report{to.id(), transfer.message.term, arrived};
  trace_.add(scheduler_.now_ns(), to.number(), arrived ? "has received a snapshot" : "has not received a snapshot", number);
  if (arrived && !node::is_for_repair(transfer.message)) {
    ++snapshots_delivered_;
    announce({&to, to.life(), std::move(transfer.message)});
  }
  to.run_process([&] { transfer.receiver.reset(); });
  scheduler_.after(latency_ns(), [&from, report, life = from.life()] {
    if (from.life() == life) from.run([&](node::LocalNode& node) { node.snapshot_sent(report); });
  });
}

// Now and then raft hears of it late, or only behind the next one.
void Network::announce(Arrived arrived) {
  std::int64_t late_ns = std::exchange(next_snapshot_late_ns_, 0);
  if (rng_.one_in(8)) late_ns += static_cast<std::int64_t>(rng_.below(3 * kSecond));
  if (late_ns != 0 && !late_) {
    late_ = std::move(arrived);
    return scheduler_.after(late_ns, [this] { deliver_late(); });
  }
  scheduler_.after(0, [this, arrived = std::move(arrived)]() mutable {
    arrived.deliver();
    if (!late_ || rng_.one_in(4)) return;
    // While that one is installed, or before the entries behind it come.
    const auto most_ns = static_cast<std::uint64_t>(2 * (profile_.sync_ns + profile_.latency_ns));
    scheduler_.after(static_cast<std::int64_t>(rng_.below(most_ns)), [this] { deliver_late(); });
  });
}

void Network::deliver_late() {
  if (std::optional<Arrived> late = std::exchange(late_, std::nullopt)) late->deliver();
}

void Network::Arrived::deliver() {
  if (to->life() == to_life) to->deliver(std::move(message));
}

// To give up one may end another process, so each is looked for anew.
void Network::member_ended(Member& member, bool power_lost) {
  for (const auto& [id, other] : members_) {
    if (!power_lost && id == other->id() && other != &member &&
        !cuts_.contains({other->number(), member.number()}))
      refuse(*other, member);
  }
  std::vector<std::uint64_t> numbers;
  for (const auto& [number, transfer] : transfers_) numbers.push_back(number);
  for (const std::uint64_t number : numbers) {
    const auto found = transfers_.find(number);
    if (found == transfers_.end()) continue;
    if (found->second.to == &member) {
      found->second.receiver.reset();
      scheduler_.after(latency_ns(), [this, number] { send_next_part(number); });
    } else if (found->second.from == &member) {
      Transfer over = std::move(found->second);
      transfers_.erase(found);
      over.to->run_process([&] { over.receiver.reset(); });
    }
  }
}

}  // namespace etcd::sim
