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
#include "mvcc/hash.h"

namespace etcd::archive::testing {

class TestClock : public base::Clock {
 public:
  std::int64_t monotonic_ns() override { return now_ns; }
  std::int64_t wall_ns() override { return kStartNs + now_ns + offset_ns; }
  std::int64_t wall_ms() { return wall_ns() / 1'000'000; }
  void advance_ms(std::int64_t ms) { now_ns += ms * 1'000'000; }

  static constexpr std::int64_t kStartNs = 1'800'000'000'000'000'000;
  std::int64_t now_ns = 1'000'000'000;
  std::int64_t offset_ns = 0;  // The wall clock has been set forward by this.
};

// Random puts, deletions, leases and compactions.
std::string random_entry(base::Rng& rng, Revision newest);

class ArchivedReplica {
 public:
  // `disk` has the file "/db", if the member does not start empty.
  ArchivedReplica(Store& store, TestClock& clock, std::uint32_t number,
                  LogWriter::Options options = {},
                  std::unique_ptr<base::CrashFs> disk = std::make_unique<base::CrashFs>(),
                  WriterList saved = {})
      : replica(apply::testing::test_options(), std::move(disk)),
        saved_writers(std::move(saved)),
        clock_(clock),
        options_(options),
        last_writer_id_(number << 16) {
    if (options_.cluster == ClusterId()) options_.cluster = apply::testing::test_options().cluster;
    options_.member = MemberId(number);
    restart(store);
  }

  // Replaces the writer, as if the process was killed and has started again.
  void restart(Store& store) {
    writer_.reset();
    writers_ = std::make_unique<KnownWriters>(++last_writer_id_, saved_writers,
                                              replica.machine().applied(), term);
    writer_ = std::make_unique<LogWriter>(
        store, *writers_, options_,
        LogWriter::Dependencies{.read_db = [this](auto done) { done(read_db()); },
                                .position =
                                    [this] {
                                      return Position{replica.machine().applied(),
                                                      replica.machine().store().revision(), term,
                                                      is_current};
                                    },
                                .new_writer_id = [this] { return ++last_writer_id_; },
                                .read_barrier = [this](auto done) { done(barrier); },
                                .save_writers =
                                    [this](const WriterList& list) {
                                      saved_writers = list;
                                      return Status();
                                    },
                                .give_way = [this] { ++ways_given; },
                                .wake_keeper = [this] { ++keeper_wakeups; }},
        metrics, clock_, log.logger);
  }

  // Takes the report of another member of the cluster.
  void hear(ArchivedReplica& other) {
    writers_->hear(other.writers_->to_report(other.replica.machine().applied()));
  }
  bolt::ReadTx read_db() {
    flush();
    return replica.db().begin_read();
  }
  std::optional<BaseHash> hash(Revision revision) {
    auto hash = mvcc::KeySpaceHash::begin(replica.machine().publish(), revision);
    if (!hash) return std::nullopt;
    while (!hash->step(1000).value()) {
    }
    return BaseHash{hash->result().hash, hash->result().compact_revision};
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
  // Stores a base as the keeper does, unless the writer is not writing or the store fails.
  void write_base(Store& store) {
    const bolt::ReadTx db = read_db();
    writer().store_soon();
    writer().step();
    const auto writing = writer().writing();
    if (!writing || writing->stored.index < replica.machine().applied()) return;
    const auto base = archive::write_base(
        store,
        {.chain = writing->chain, .db = db, .member = MemberId(1), .time_ms = clock_.wall_ms()});
    if (base) writer().base_stored(*base);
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
  double metric(const std::string& name) const {
    const std::string text = registry.text();
    const std::string start = "\netcdpp_archive_" + name + " ";
    return std::stod(text.substr(text.find(start) + start.size()));
  }
  LogWriter& writer() { return *writer_; }

  apply::testing::Replica replica;
  WriterList saved_writers;
  base::KeptLog log;
  base::Metrics registry;
  Metrics metrics = make_metrics(registry);
  Term term = saved_writers.term;
  bool is_current = true;
  Status barrier;  // Each read barrier ends with it.
  int ways_given = 0;
  int keeper_wakeups = 0;

 private:
  TestClock& clock_;
  LogWriter::Options options_;
  WriterId last_writer_id_;
  std::unique_ptr<KnownWriters> writers_;
  std::unique_ptr<LogWriter> writer_;  // Its deltas hold views of the replica.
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
