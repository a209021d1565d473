// Tickets: the witness's storage. It is slow, fails before or after a change, makes a change late,
// or is gone for a while. Its swap is sound, and only a late counter takes an object back.
//
// Owner: the World. All members share it.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <string>

#include "base/rng.h"
#include "sim/scheduler.h"
#include "ticket/store.h"

namespace etcd::sim {

class Tickets : public ticket::Store {
 public:
  Tickets(Scheduler& scheduler, std::uint64_t seed) : scheduler_(scheduler), rng_(seed) {}

  Status create(const ticket::Name& name) override;
  Result<ticket::Ticket> read(const ticket::Name& name) override;
  Status swap(const ticket::Name& name, const std::string& version, MemberId winner) override;
  Status advance(const ticket::Name& name, const ticket::Ticket& won,
                 std::uint64_t counter) override;
  Status remove(const ticket::Name& name) override;

  // The time until a call reaches the storage, or until its reply arrives.
  std::int64_t delay_ns();
  // Whether a message between the members' witnesses is to arrive again, or only, much later.
  bool has_straggler() { return is_flaky_ && rng_.one_in(3); }
  ticket::Ticket peek(const std::string& name) const;

  void set_flaky(bool is_flaky) { is_flaky_ = is_flaky; }
  void fail_for(std::int64_t ns) { down_until_ns_ = scheduler_.now_ns() + ns; }
  // The reply to a read is late: to the next read if `position` is 1.
  void delay_a_read(std::uint64_t position) { reads_until_delay_ = position; }
  bool has_delayed_the_read() const { return reads_until_delay_ == 0; }
  void empty() { objects_.clear(); }

 private:
  Status change(const std::function<Status()>& make);

  Scheduler& scheduler_;
  base::Rng rng_;
  std::map<std::string, ticket::Ticket> objects_;
  std::map<std::string, std::int64_t> made_ns_;  // It keeps the names of removed objects.
  bool is_flaky_ = false;
  std::uint64_t reads_until_delay_ = 0;
  bool is_reply_late_ = false;
  std::int64_t down_until_ns_ = 0;
};

}  // namespace etcd::sim
