// LogWriter: writes what a member applies to the archive, twice a second.
//
// It writes a chain of its own, which continues the cluster's history in the archive if there is
// one. A file is stored only after the one before, so a chain has no gaps. When the storage fails
// for long, or is too slow, the writer drops what it holds and begins again later. Without the key
// of an encrypted archive, it does not begin (archive/key_rules.h).
//
// Owner: the archive thread, which calls step(). Other functions say which thread may call them.
// Invariant: it holds consecutive deltas from the stored position on, of bounded size.
#pragma once

#include <atomic>
#include <chrono>
#include <cstdint>
#include <functional>
#include <mutex>
#include <optional>
#include <string>
#include <vector>

#include "apply/delta.h"
#include "archive/catalog.h"
#include "archive/continuation.h"
#include "archive/idle_marker.h"
#include "archive/known_writers.h"
#include "archive/log_encoder.h"
#include "archive/metrics.h"
#include "archive/question.h"
#include "archive/store.h"
#include "archive/timeline.h"
#include "archive/zstd.h"
#include "base/clock.h"
#include "base/log.h"
#include "bolt/read_tx.h"

namespace etcd::archive {

// Another member stands in for a writer that lags by so much.
inline constexpr std::chrono::milliseconds kMaxLag = std::chrono::seconds(5);

// The chain that a member writes.
struct Writing {
  Chain chain = {};  // Its lists are empty.
  Reach stored = {};
  std::optional<Base> base = {};  // Without a base, the newest state cannot be restored.
  std::uint64_t log_bytes = 0;    // So much was stored since that base.
  std::uint64_t late_files = 0;   // They were stored with a lag of kMaxLag or more.
};

// How far a member has applied the log.
struct Position {
  LogIndex index = {};
  Revision revision = {};
  Term term = {};
  bool is_current = true;  // It is false while the cluster may be far ahead of the member.
};

class LogWriter : public apply::DeltaSink {
 public:
  struct Options {
    ClusterId cluster = {};
    MemberId member = {};
    std::int64_t interval_ns = 500'000'000;
    std::size_t max_waiting_bytes = std::size_t{64} << 20;
  };
  struct Dependencies {
    Question<bolt::ReadTx>::Ask read_db;  // The answer has all that was applied before the call.
    std::function<Position()> position;
    std::function<WriterId()> new_writer_id;
    // It answers when position() has all that the cluster had committed before the call.
    Question<Status>::Ask read_barrier = [](auto done) { done(fail(Errc::kUnsupported)); };
    // It saves the list in the data directory, durably.
    std::function<Status(const WriterList&)> save_writers = [](const WriterList&) {
      return Status();
    };
    // Any thread calls it when step() is due.
    std::function<void()> wake = [] {};
    // It leaves the core to other threads, if some wait for it.
    std::function<void()> give_way = [] {};
    // It is called when writing() has a new chain, and after the file that store_soon() has asked
    // for.
    std::function<void()> wake_keeper = [] {};
  };

  LogWriter(Store& store, KnownWriters& writers, Options options, Dependencies dependencies,
            const Metrics& metrics, base::Clock& clock, base::Logger& log);

  // Works and stores, for as long as the storage takes. Returns when to call it again.
  std::int64_t step();
  // Stores what is left. Call it after the last delta.
  void finish();
  // Says whether it is this member's turn to write.
  void set_turn(bool is_mine) { has_turn_.store(is_mine); }

  // Any thread may call the functions below.
  bool has_turn() const { return has_turn_.load(); }
  std::optional<Writing> writing() const;
  const KnownWriters& writers() const { return writers_; }
  void base_stored(const Base& base);
  // Notes that the log of `chain` does not lead from a sound base to its end.
  void base_lost(ChainId chain);
  // Stores the next file without waiting for the interval.
  void store_soon();
  // Drops what waits, and looks at the archive anew.
  void begin_again() { must_begin_again_.store(true); }
  // How long the oldest change has waited that is not stored; 0 if all are, or if others write.
  // The wait for a longer interval than the usual one does not count, because others take over from
  // a member that lags.
  double lag_seconds() const;
  // The same, or how long the chain has been without a base, if that is longer.
  double behind_seconds() const;
  // The log says that the archive cannot be written, and not yet that it can be again.
  bool is_failure_logged() const { return is_failure_logged_.load(); }
  bool wants_deltas() const override { return wants_.load(std::memory_order_relaxed); }
  // The apply thread calls it.
  void take(apply::Delta delta) override;

 private:
  enum class Phase : std::uint8_t { kStandby, kAsksForDb, kWriting, kBackoff };
  struct Arrived {
    apply::Delta delta;
    std::int64_t time_ms;  // The wall clock gives this time.
    std::int64_t arrived_ns;
    std::size_t bytes;
  };

  // The next file. Each piece is compressed when it comes: that saves memory and a long burst.
  struct Unstored {
    Reach end = {};
    Compressor log = Compressor();
  };

  void notice_clock_step();
  void observe();
  void save_writers();
  void note_nothing_waits();
  void mark_if_idle();
  void begin();
  void back_off(std::int64_t for_ns);
  void give_up(const Error& error);
  void stand_by();
  void take_in();
  void add(const Piece& piece, std::int64_t hurry_ns);
  std::int64_t in_order(std::int64_t time_ms);
  Status choose_chain(const bolt::ReadTx& db);
  bool must_wait_for(Continuation::Ahead ahead);
  Chain chain_for(const Continuation& found, std::uint32_t number);
  void start_writing(Writing writing, std::string new_chain_reason);
  void announce(const Writing& writing);
  bool is_time_to_store() const;
  void store_file();
  void note_stored(const LogFile& file, std::size_t bytes);
  void note_failure(const Error& error);
  std::int64_t next_step_ns() const;
  std::int64_t now_ms() const;

  Store& store_;
  KnownWriters& writers_;
  Options options_;
  Dependencies dependencies_;
  Metrics metrics_;
  base::Clock& clock_;
  base::Logger& log_;

  Phase phase_ = Phase::kStandby;
  std::int64_t again_ns_ = 0;  // At this time it begins again, or stores the next file.
  std::int64_t observed_ns_ = 0;
  WriterList saved_writers_;
  std::optional<std::int64_t> clock_offset_ns_;  // The wall clock is ahead of the monotonic one.
  bool is_current_ = false;
  // The predecessor may have other users or leases, so the log must continue with a whole delta.
  bool needs_catch_up_ = false;
  std::int64_t early_since_ns_ = 0;    // Since then a chain is ahead of this member; else 0.
  std::int64_t failing_since_ns_ = 0;  // It is 0 if the last call succeeded.
  std::atomic<bool> is_failure_logged_{false};
  bool was_refused_ = false;  // The last attempt to begin has failed the rules for keys.
  // The storage may answer and yet take nothing, as a full one: the log says that this member
  // writes only once a file is stored.
  bool has_put_failed_ = false;
  std::string new_chain_reason_;  // It is empty if the chain continues from a base.
  std::int64_t last_ms_ = 0;      // No later time has been written.
  Timeline timeline_;
  std::vector<Chain> catalog_;  // It is kept until a chain is chosen.
  Chain last_chain_;
  Question<bolt::ReadTx> db_;
  std::optional<Unstored> unstored_;
  IdleMarker idle_marker_;

  std::atomic<bool> has_turn_{true};
  std::atomic<bool> wants_{false};  // It is set to false under the mutex.
  std::atomic<bool> must_begin_again_{false};
  std::atomic<bool> must_store_soon_{false};
  std::atomic<std::int64_t> behind_since_ns_{0};
  std::atomic<std::int64_t> without_base_since_ns_{0};
  mutable std::mutex mutex_;  // It guards the members below.
  std::vector<Arrived> arrived_;
  std::size_t waiting_bytes_ = 0;  // It counts arrived_ and unstored_, before compression.
  bool is_overrun_ = false;
  std::optional<Writing> writing_;
};

}  // namespace etcd::archive
