// LogWriter: writes what a member applies to the archive, twice a second.
//
// It goes on with the newest chain if the member's db has the same history, else it begins one. A
// file is stored only after the one before, so the archive is always a prefix of history. When the
// storage fails for long, or is too slow, the writer drops what it holds and begins again later.
//
// Owner: the archive thread, which calls step(). Other functions say which thread may call them.
// Invariant: what it holds is a chain of deltas from the stored position on, of bounded size.
#pragma once

#include <atomic>
#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <vector>

#include "apply/delta.h"
#include "archive/catalog.h"
#include "archive/log_encoder.h"
#include "archive/metrics.h"
#include "archive/question.h"
#include "archive/store.h"
#include "archive/zstd.h"
#include "base/clock.h"
#include "base/log.h"
#include "bolt/read_tx.h"

namespace etcd::archive {

// The chain that a member writes.
struct Writing {
  Chain chain = {};  // without its files
  Reach stored = {};
  std::optional<Base> base = {};  // the newest one; none: the chain does not count yet
  std::uint64_t log_bytes = 0;    // stored since that
};

class LogWriter : public apply::DeltaSink {
 public:
  struct Options {
    ClusterId cluster = {};
    MemberId member = {};
    std::uint32_t writer = 0;  // a random number
    std::int64_t interval_ns = 500'000'000;
    std::size_t max_waiting_bytes = std::size_t{64} << 20;
  };
  struct Outlets {
    Question<bolt::ReadTx>::Ask read_db;  // as of now
    std::function<Revision()> revision;   // the newest one
    std::function<void()> wake;           // step() is due; any thread
    // Leaves the core to other threads, if some wait for it.
    std::function<void()> give_way = [] {};
    // writing() names a new chain, which restores nothing until it has a base.
    std::function<void()> ask_for_base = [] {};
  };

  LogWriter(Store& store, Options options, Outlets outlets, const Metrics& metrics,
            base::Clock& clock, base::Logger& log);

  // Works and stores, for as long as the storage takes. Returns when to call it again.
  std::int64_t step();
  // At the end, after the last delta: stores what is left.
  void finish();
  // Whether it is this member's turn to write. The archive thread.
  void set_turn(bool is_mine) { has_turn_.store(is_mine); }

  // Any thread.
  bool has_turn() const { return has_turn_.load(); }
  std::optional<Writing> writing() const;
  void base_stored(const Chain& chain, const Base& base);
  // Looks for the newest chain anew: another member has begun one.
  void begin_again() { must_begin_again_.store(true); }
  // How long the oldest change waits that is not stored; 0: all are, or others write. What a longer
  // interval than the usual one makes it wait does not count: others take over from a member that
  // is behind.
  double behind_seconds() const;
  // The log says that the archive cannot be written, and not yet that it can be again.
  bool is_failure_logged() const { return is_failure_logged_.load(); }
  bool wants_deltas() const override { return wants_.load(std::memory_order_relaxed); }
  // The apply thread.
  void take(apply::Delta delta) override;

 private:
  enum class Phase { kStandby, kAsksForDb, kWriting, kRests };
  struct Arrived {
    apply::Delta delta;
    std::int64_t time_ms;  // by the wall clock
    std::int64_t arrived_ns;
    std::size_t bytes;
  };

  // The next file. Each piece is compressed when it comes: that saves memory and a long burst.
  struct Unstored {
    Reach end = {};
    Compressor log = Compressor();
  };

  void note_moment();
  void note_nothing_waits();
  void begin();
  void rest(std::int64_t for_ns);
  void give_up(const Error& error);
  void stand_by();
  void take_in();
  void add(const Piece& piece, std::int64_t hurry_ns);
  std::int64_t in_order(std::int64_t time_ms);
  void go_on_from(const bolt::ReadTx& db);
  Status choose_chain(const bolt::ReadTx& db);
  Status begin_chain(const bolt::ReadTx& db, std::uint32_t number, const std::string& reason);
  Status continue_chain(const Chain& chain, const Reach& archived, const bolt::ReadTx& db,
                        std::uint32_t next_number);
  void start_writing(Writing writing, std::optional<std::string> new_chain_reason);
  void announce(const Writing& writing);
  bool is_time_to_store() const;
  void store_file();
  void note_stored(const LogFile& file, std::size_t bytes);
  void note_failure(const Error& error);
  std::vector<Moment> moments_since(const Reach& archived, Revision newest) const;
  std::int64_t next_step_ns() const;

  Store& store_;
  Options options_;
  Outlets outlets_;
  Metrics metrics_;
  base::Clock& clock_;
  base::Logger& log_;

  Phase phase_ = Phase::kStandby;
  std::int64_t again_ns_ = 0;  // when to begin again, or to store the next file
  std::int64_t moment_ns_ = 0;
  std::int64_t early_since_ns_ = 0;    // since when the chain is ahead of this member; 0: it is not
  std::int64_t failing_since_ns_ = 0;  // 0: the last call succeeded
  std::atomic<bool> is_failure_logged_{false};
  // The storage may answer and yet take nothing, as a full one: the log says that this member
  // writes only once a file is stored.
  bool has_put_failed_ = false;
  std::optional<std::string> new_chain_reason_;  // nothing: the chain was there
  std::int64_t last_ms_ = 0;                     // the newest time that is written
  std::deque<Moment> moments_;                   // one a second, of the last hour
  std::vector<Chain> chains_;                    // that the archive has, until one is chosen
  Question<bolt::ReadTx> db_;
  std::optional<Unstored> unstored_;

  std::atomic<bool> has_turn_{true};
  std::atomic<bool> wants_{false};  // set to false under the mutex
  std::atomic<bool> must_begin_again_{false};
  std::atomic<std::int64_t> behind_since_ns_{0};
  mutable std::mutex mutex_;  // guards those below
  std::vector<Arrived> arrived_;
  std::size_t waiting_bytes_ = 0;  // of arrived_ and unstored_, not compressed
  bool is_overrun_ = false;
  std::optional<Writing> writing_;
};

}  // namespace etcd::archive
