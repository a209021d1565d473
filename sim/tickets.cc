#include "sim/tickets.h"

#include <utility>

#include "base/plant.h"

namespace etcd::sim {

// A late reply outlasts a follower's wait for its leader, but not the leader's wait for an answer.
std::int64_t Tickets::delay_ns() {
  if (std::exchange(is_reply_late_, false)) return 2600 * kMillisecond;
  const std::int64_t max_ns = is_flaky_ && rng_.one_in(40) ? 3 * kSecond : 4 * kMillisecond;
  return static_cast<std::int64_t>(rng_.below(static_cast<std::uint64_t>(max_ns)));
}

ticket::Ticket Tickets::peek(const std::string& name) const {
  const auto found = objects_.find(name);
  return found == objects_.end() ? ticket::Ticket() : found->second;
}

Status Tickets::change(const std::function<Status()>& make) {
  const bool is_down = scheduler_.now_ns() < down_until_ns_;
  if (!is_down && !(is_flaky_ && rng_.one_in(60))) return make();
  const std::uint64_t way = rng_.below(is_down ? 8 : 3);
  if (way == 0) (void)make();
  if (way == 1)
    scheduler_.after(static_cast<std::int64_t>(rng_.below(5 * kSecond)), [=] { (void)make(); });
  return fail(Errc::kIo, "the storage fails");
}

Status Tickets::create(const ticket::Name& name) {
  const auto make = [this, text = name.text]() -> Status {
    objects_.try_emplace(text, ticket::Ticket{ticket::Ticket::State::kOpen, {}, "open"});
    made_ns_.try_emplace(text, scheduler_.now_ns());
    return {};
  };
  if (PLANTED(witness_repeats_a_creation))
    scheduler_.after(kSecond + static_cast<std::int64_t>(rng_.below(10 * kSecond)),
                     [=] { (void)make(); });
  return change(make);
}

Result<ticket::Ticket> Tickets::read(const ticket::Name& name) {
  is_reply_late_ = reads_until_delay_ == 1;
  if (reads_until_delay_ > 0) --reads_until_delay_;
  if (scheduler_.now_ns() < down_until_ns_ || (is_flaky_ && rng_.one_in(100)))
    return fail(Errc::kIo, "the storage fails");
  return peek(name.text);
}

// The planted faults spare new tickets, since the members' tests of the storage would find them.
Status Tickets::swap(const ticket::Name& name, const std::string& version, MemberId winner) {
  return change([=, this]() -> Status {
    const ticket::Ticket present = peek(name.text);
    const bool is_old = scheduler_.now_ns() - made_ns_[name.text] > 200 * kMillisecond;
    const bool is_missing = present.state == ticket::Ticket::State::kMissing;
    const bool is_planted = (is_missing && PLANTED(witness_swaps_a_missing_ticket)) ||
                            (!is_missing && PLANTED(witness_swaps_without_a_condition));
    if (present.version != version && !(is_planted && is_old)) return fail(Errc::kExists);
    objects_[name.text] = {ticket::Ticket::State::kWon, winner, std::to_string(winner.value)};
    return {};
  });
}

Status Tickets::advance(const ticket::Name& name, const ticket::Ticket& won,
                        std::uint64_t counter) {
  return change([=, this]() -> Status {
    if (peek(name.text).version != won.version) return fail(Errc::kExists);
    objects_[name.text].counter = counter;
    return {};
  });
}

Status Tickets::remove(const ticket::Name& name) {
  return change([this, text = name.text]() -> Status {
    objects_.erase(text);
    return {};
  });
}

}  // namespace etcd::sim
