// ArchivedReplica: a replica that hands its changes to a LogWriter, as a running member does.
#pragma once

#include <gtest/gtest.h>

#include <algorithm>
#include <memory>
#include <string>
#include <utility>

#include "apply/testing/encode.h"
#include "apply/testing/replica.h"
#include "archive/base_writer.h"
#include "archive/keeper.h"
#include "archive/log_writer.h"
#include "base/clock.h"
#include "base/rng.h"
#include "base/testing/kept_lines.h"

namespace etcd::archive::testing {

class TestClock : public base::Clock {
 public:
  std::int64_t monotonic_ns() override { return now_ns; }
  std::int64_t wall_ns() override { return kStartNs + now_ns; }
  void advance_ms(std::int64_t ms) { now_ns += ms * 1'000'000; }

  static constexpr std::int64_t kStartNs = 1'800'000'000'000'000'000;
  std::int64_t now_ns = 1'000'000'000;
};

// Random puts, deletions, leases and compactions.
std::string random_entry(base::Rng& rng, Revision newest);

class ArchivedReplica {
 public:
  ArchivedReplica(Store& store, TestClock& clock, std::uint32_t number,
                  LogWriter::Options options = {})
      : clock_(clock), options_(options) {
    options_.cluster = apply::testing::test_options().cluster;
    options_.member = MemberId(number);
    options_.writer = number;
    restart(store);
  }

  // A process that ended and began again, with the db as it was flushed last.
  void restart(Store& store) {
    writer_.reset();
    writer_ = std::make_unique<LogWriter>(
        store, options_,
        LogWriter::Outlets{.read_db =
                               [this](Question<bolt::ReadTx>::Done done) {
                                 flush();
                                 done(replica.db().begin_read());
                               },
                           .revision = [this] { return replica.machine().store().revision(); },
                           .wake = [] {},
                           .give_way = [this] { ++ways_given; },
                           .ask_for_base = [this] { ++bases_asked_for; }},
        Metrics(), clock_, log.logger);
  }

  void apply(const raft::Entry& entry) {
    const auto applied = replica.apply(entry, {.wants_reply = false, .now_ns = 0});
    ASSERT_TRUE(applied) << describe(applied.error());
  }
  void apply_random(base::Rng& rng, int count = 1) {
    for (; count > 0; --count) {
      const Revision newest = replica.machine().store().revision();
      apply(replica.next_entry(raft::EntryType::kNormal, random_entry(rng, newest)));
    }
  }
  // For the chain that the writer writes, if it does. A failure of the store leaves it without.
  void write_base(Store& store) {
    const auto writing = writer().writing();
    if (!writing) return;
    flush();
    const auto base = archive::write_base(store, {.chain = writing->chain,
                                                  .db = replica.db().begin_read(),
                                                  .member = MemberId(1),
                                                  .time_ms = clock_.wall_ns() / 1'000'000,
                                                  .writer = 1});
    if (base) writer().base_stored(writing->chain, *base);
  }
  void hand_out() {
    if (writer().wants_deltas() && replica.machine().has_delta())
      writer().take(replica.machine().take_delta());
  }
  void flush() {
    hand_out();
    replica.machine().step_background(1000);
    replica.flush();
  }
  LogWriter& writer() { return *writer_; }

  apply::testing::Replica replica;
  base::KeptLog log;  // the writer's
  int ways_given = 0;
  int bases_asked_for = 0;

 private:
  TestClock& clock_;
  LogWriter::Options options_;
  std::unique_ptr<LogWriter> writer_;  // its deltas hold views of the replica
};

inline std::string random_entry(base::Rng& rng, Revision newest) {
  using apply::RequestKind;
  const auto encoded = [&](RequestKind kind, const std::string& request) {
    return apply::encode_internal(rng.next() | 1, kind, request);
  };
  const std::string key(1, static_cast<char>('a' + rng.below(20)));
  const LeaseId lease(static_cast<std::int64_t>(1 + rng.below(5)));
  if (rng.one_in(5)) {
    apply::DeleteRangeRequest deletion;
    deletion.key = key;
    return encoded(RequestKind::kDeleteRange, apply::testing::encode(deletion));
  }
  if (rng.one_in(6))
    return encoded(RequestKind::kLeaseGrant,
                   apply::testing::encode(apply::LeaseGrantRequest{60, lease}));
  if (rng.one_in(8)) return encoded(RequestKind::kLeaseRevoke, apply::encode_lease_revoke(lease));
  if (rng.one_in(25)) {
    const std::int64_t back = static_cast<std::int64_t>(rng.below(6));
    return encoded(
        RequestKind::kCompaction,
        apply::testing::encode(apply::CompactionRequest{.revision = newest.value - back}));
  }
  const std::string value(rng.below(40), static_cast<char>('0' + rng.below(10)));
  apply::PutRequest put;
  put.key = key;
  put.value = value;
  if (rng.one_in(3)) put.lease = lease;
  return encoded(RequestKind::kPut, apply::testing::encode(put));
}

}  // namespace etcd::archive::testing
