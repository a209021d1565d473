#include "archive/log_writer.h"

#include <algorithm>
#include <cstdlib>
#include <utility>

#include "apply/db_meta.h"
#include "archive/base_description.h"
#include "archive/key_rules.h"
#include "archive/listing.h"
#include "mvcc/newest_revision.h"

namespace etcd::archive {

namespace {

constexpr std::int64_t kLogNsPerMs = 1'000'000;
constexpr std::int64_t kSecondNs = 1000 * kLogNsPerMs;
constexpr std::int64_t kWriterTimeoutNs = 10 * kSecondNs;
constexpr std::int64_t kMaxClockStepNs = 2 * kSecondNs;
constexpr std::size_t kMaxArrived = 100;  // A delta has the changes of 100 ms.
// A reader has to fetch a file twice if it is much larger.
constexpr std::size_t kFullLogFileBytes = std::size_t{4} << 20;
// A delta comes when a flush begins, so two cores get work at once. Clients' requests go first
// after each slice of it, but only for so long: the next delta must not find it unfinished.
constexpr std::int64_t kGiveWayNs = 40 * kLogNsPerMs;

// This is cheap enough for the apply thread: there are few writes beside those of the key space.
std::size_t bytes_of(const apply::Delta& delta) {
  std::size_t bytes = delta.key_space_bytes;
  for (const bolt::Write& write : delta.others)
    bytes += write.key.size() + (write.value ? write.value->size() : 0);
  return bytes;
}

}  // namespace

LogWriter::LogWriter(Store& store, KnownWriters& writers, Options options,
                     Dependencies dependencies, const Metrics& metrics, base::Clock& clock,
                     base::Logger& log)
    : store_(store),
      writers_(writers),
      options_(options),
      dependencies_(std::move(dependencies)),
      metrics_(metrics),
      clock_(clock),
      log_(log),
      db_(dependencies_.read_db, dependencies_.wake),
      idle_marker_(store, options.interval_ns,
                   {dependencies_.read_barrier, [this] { return dependencies_.position().index; },
                    dependencies_.wake},
                   clock) {}

std::int64_t LogWriter::step() {
  notice_clock_step();
  if (!is_current_) take_in();  // The next observation must not hide how late these deltas may be.
  observe();
  if (!has_turn()) {
    if (phase_ != Phase::kStandby) stand_by();
    return observed_ns_ + kSecondNs;
  }
  if (must_begin_again_.exchange(false) && phase_ == Phase::kWriting) back_off(0);
  const std::int64_t now_ns = clock_.monotonic_ns();
  const bool may_begin = phase_ == Phase::kStandby || phase_ == Phase::kBackoff;
  if (may_begin && now_ns >= again_ns_) begin();
  if (phase_ == Phase::kAsksForDb) {
    const auto db = db_.take();
    const Status chosen = db ? choose_chain(*db) : Status();
    if (!chosen) give_up(chosen.error());
  }
  take_in();
  if (phase_ == Phase::kWriting && unstored_ && is_time_to_store()) store_file();
  mark_if_idle();
  return next_step_ns();
}

void LogWriter::mark_if_idle() {
  if (phase_ != Phase::kWriting || unstored_ || needs_catch_up_ || !is_current_) return;
  const std::optional<Writing> present = writing();
  if (present->base) idle_marker_.step(present->chain, present->stored.index);
}

// With a long interval, a busy member stores earlier: before its memory for changes is full.
bool LogWriter::is_time_to_store() const {
  if (clock_.monotonic_ns() >= again_ns_) return true;
  const std::lock_guard lock(mutex_);
  return !has_put_failed_ &&
         (must_store_soon_.load() || unstored_->log.size() >= kFullLogFileBytes ||
          waiting_bytes_ > options_.max_waiting_bytes / 4);
}

std::int64_t LogWriter::next_step_ns() const {
  const std::int64_t next_moment_ns = observed_ns_ + kSecondNs;
  const bool waits = phase_ == Phase::kBackoff || (phase_ == Phase::kWriting && unstored_);
  return waits ? std::min(again_ns_, next_moment_ns) : next_moment_ns;
}

std::int64_t LogWriter::now_ms() const {
  return clock_.wall_ns() / kLogNsPerMs;
}

// The clock was set, or the machine was suspended. It may have been cloned with its memory, and a
// clone must not write to the same chain.
void LogWriter::notice_clock_step() {
  const std::int64_t offset_ns = clock_.wall_ns() - clock_.monotonic_ns();
  const auto before_ns = std::exchange(clock_offset_ns_, offset_ns);
  if (!before_ns || std::abs(offset_ns - *before_ns) <= kMaxClockStepNs) return;
  writers_.restart(dependencies_.new_writer_id(), dependencies_.position().index);
  save_writers();
  timeline_ = {};
  if (phase_ == Phase::kWriting) back_off(0);
}

// A member also observes while others write: it may have to take over, and then needs the times in
// between.
void LogWriter::observe() {
  const std::int64_t now_ns = clock_.monotonic_ns();
  const Position position = dependencies_.position();
  const bool was_current = std::exchange(is_current_, position.is_current);
  if (observed_ns_ != 0 && now_ns < observed_ns_ + kSecondNs && is_current_ == was_current &&
      position.term == saved_writers_.term)
    return;
  observed_ns_ = now_ns;
  if (is_current_) timeline_.observe(now_ms(), position.revision);
  save_writers();
}

void LogWriter::save_writers() {
  WriterList list = writers_.to_save(dependencies_.position().term);
  if (list != saved_writers_ && dependencies_.save_writers(list)) saved_writers_ = std::move(list);
}

// Lists the archive before it asks for changes: a large one takes longer to list than changes may
// wait here.
void LogWriter::begin() {
  if (behind_since_ns_.load() == 0) behind_since_ns_.store(clock_.monotonic_ns());
  auto catalog = list_for_server(store_, options_.cluster);
  if (!catalog) return give_up(catalog.error());
  const Status allowed = check_key_is_not_missing(store_, *catalog, writers_);
  // The log must name this cause, also if an outage came before it.
  if (!std::exchange(was_refused_, !allowed) && !allowed) is_failure_logged_.store(false);
  if (!allowed) return give_up(allowed.error());
  catalog_ = std::move(*catalog);
  phase_ = Phase::kAsksForDb;
  wants_.store(true);  // This comes first, so that no change after the db is missed.
  db_.ask();
}

void LogWriter::stand_by() {
  back_off(0);
  phase_ = Phase::kStandby;
  behind_since_ns_.store(0);
  without_base_since_ns_.store(0);
  metrics_.restorable_time.set(0);
}

void LogWriter::back_off(std::int64_t for_ns) {
  phase_ = Phase::kBackoff;
  again_ns_ = clock_.monotonic_ns() + for_ns;
  db_.forget();
  catalog_.clear();
  unstored_.reset();
  metrics_.active.set(0);
  std::vector<Arrived> dropped;
  const std::lock_guard lock(mutex_);
  wants_.store(false);
  dropped.swap(arrived_);
  waiting_bytes_ = 0;
  is_overrun_ = false;
  writing_.reset();
}

void LogWriter::take(apply::Delta delta) {
  const std::size_t bytes = bytes_of(delta);
  std::vector<Arrived> dropped;  // They are freed without the lock.
  {
    const std::lock_guard lock(mutex_);
    // The archive thread has given up meanwhile. Kept, the delta would hold the db's old pages.
    if (!wants_.load()) return;
    const std::int64_t now_ns = clock_.monotonic_ns();
    if (behind_since_ns_.load() == 0) behind_since_ns_.store(now_ns);
    waiting_bytes_ += bytes;
    arrived_.push_back({std::move(delta), now_ms(), now_ns, bytes});
    if (waiting_bytes_ > options_.max_waiting_bytes || arrived_.size() > kMaxArrived) {
      is_overrun_ = true;
      wants_.store(false);
      dropped.swap(arrived_);
    }
  }
  dependencies_.wake();
}

void LogWriter::take_in() {
  std::vector<Arrived> arrived;
  std::unique_lock lock(mutex_);
  const bool is_overrun = is_overrun_;
  if (phase_ != Phase::kAsksForDb) arrived.swap(arrived_);
  lock.unlock();
  if (is_overrun) {
    const bool waits_for_db = phase_ == Phase::kAsksForDb;
    return give_up({Errc::kTooManyRequests,
                    waits_for_db ? "the member's db is busy" : "the storage is too slow"});
  }
  for (const Arrived& one : arrived) {
    if (phase_ != Phase::kWriting) return;
    if (needs_catch_up_ && one.delta.to > writing_->stored.index) return back_off(0);
    // A member that catches up applies changes long after they were made.
    const std::int64_t since_ms =
        is_current_ ? 0 : std::max<std::int64_t>(timeline_.observed_ms(), 1);
    const auto piece = live_piece(one.delta, {in_order(one.time_ms), {}, since_ms}, last_chain_.id);
    if (!piece) return give_up(piece.error());
    add(*piece, one.arrived_ns + kGiveWayNs);
  }
  if (phase_ != Phase::kWriting || unstored_) return;
  // A new chain has no pieces. After a failure, only its base shows that the storage works again.
  if (!has_put_failed_ || writing()->base) note_nothing_waits();
}

void LogWriter::note_nothing_waits() {
  const std::lock_guard lock(mutex_);
  if (!arrived_.empty()) return;
  behind_since_ns_.store(0);
  if (writing_->base) metrics_.restorable_time.set(static_cast<double>(now_ms()) / 1000);
}

// Gives way to other threads until `hurry_ns`.
void LogWriter::add(const Piece& piece, std::int64_t hurry_ns) {
  const LogIndex end = unstored_ ? unstored_->end.index : writing_->stored.index;
  if (piece.delta.to <= end) return;  // The db had it.
  if (piece.delta.from > end) {
    log_.info("the archive lacks entries that came with a snapshot", {{"after-index", end}});
    return back_off(0);
  }
  if (!unstored_) unstored_.emplace(Unstored());
  unstored_->end = {piece.delta.to, piece.revision, piece.time_ms};
  write_delta(piece.delta, [&](std::string_view slice) {
    if (clock_.monotonic_ns() < hurry_ns) dependencies_.give_way();
    unstored_->log.add(slice);
  });
}

// The clocks of two members differ a little: a hand-over must not take time back. A clock that was
// set stays as it is.
std::int64_t LogWriter::in_order(std::int64_t time_ms) {
  const bool is_little = time_ms < last_ms_ && last_ms_ - time_ms < kWriterTimeoutNs / kLogNsPerMs;
  last_ms_ = is_little ? last_ms_ : time_ms;
  return last_ms_;
}

Status LogWriter::choose_chain(const bolt::ReadTx& db) {
  const std::vector<Chain> catalog = std::exchange(catalog_, {});
  TRY_ASSIGN(Continuation found, find_continuation(store_, catalog, db, writers_));
  for (const WriterId writer : found.contradicted) writers_.distrust(writer);
  if (must_wait_for(found.ahead)) {
    back_off(kSecondNs);
    return {};
  }
  TRY_ASSIGN(const apply::DbMeta meta, apply::read_db_meta(db));
  TRY_ASSIGN(const Revision revision, mvcc::newest_revision(db));
  last_ms_ = found.archived.time_ms;
  const Reach present{meta.index, std::max(revision, Revision(1)), in_order(now_ms())};
  const std::uint32_t number =
      std::max(catalog.empty() ? 0 : catalog.back().number, last_chain_.number) + 1;
  Chain chain = chain_for(found, number);
  std::optional<Piece> missing;
  if (found.origin.kind == Origin::Kind::kLog && present.index > found.archived.index) {
    auto piece = catch_up_piece({.db = db,
                                 .archived = found.archived,
                                 .moments = timeline_.between(found.archived, present),
                                 .max_bytes = options_.max_waiting_bytes,
                                 .chain = chain.id});
    if (piece) {
      missing = std::move(*piece);
    } else {
      found.origin.kind = Origin::Kind::kBase;
      found.base.reset();
      found.reason = describe(piece.error());
      chain = chain_for(found, number);
    }
  }
  const bool continues_log = found.origin.kind == Origin::Kind::kLog;
  needs_catch_up_ = continues_log && !missing && (needs_catch_up_ || !found.is_vouched);
  if (continues_log && !missing) has_put_failed_ = false;  // The put had stored all the same.
  if (found.origin.kind != Origin::Kind::kNone)
    writers_.add({{.id = writer_of(found.origin.chain), .index = found.origin.index}});
  last_chain_ = chain;
  start_writing({.chain = std::move(chain),
                 .stored = continues_log ? found.archived : present,
                 .base = std::move(found.base),
                 .log_bytes = found.log_bytes},
                std::move(found.reason));
  if (missing) add(*missing, 0);
  return {};
}

bool LogWriter::must_wait_for(Continuation::Ahead ahead) {
  if (ahead == Continuation::Ahead::kNone) return false;
  const std::int64_t now_ns = clock_.monotonic_ns();
  if (early_since_ns_ == 0) early_since_ns_ = now_ns;
  return ahead == Continuation::Ahead::kOwn || now_ns - early_since_ns_ < kWriterTimeoutNs;
}

// The process stays with its last chain if that ends where the log continues.
Chain LogWriter::chain_for(const Continuation& found, std::uint32_t number) {
  const WriterId self = writers_.self();
  const bool is_same_writer = last_chain_.number > 0 && writer_of(last_chain_.id) == self;
  if (is_same_writer && found.origin.kind == Origin::Kind::kLog &&
      (found.origin.chain == last_chain_.id || found.origin == last_chain_.origin)) {
    return last_chain_;
  }
  const std::uint64_t new_history = std::uint64_t{writers_.successor_mark()} << 32 | self;
  return {.cluster = options_.cluster,
          .number = number,
          .member = options_.member,
          .version = kFormatVersion,
          .id = ChainId{self} << 32 | number,
          .history = found.origin.kind == Origin::Kind::kNone ? new_history : found.history,
          .origin = found.origin};
}

void LogWriter::start_writing(Writing writing, std::string new_chain_reason) {
  new_chain_reason_ = std::move(new_chain_reason);
  if (!has_put_failed_) {
    announce(writing);
    failing_since_ns_ = 0;
    is_failure_logged_.store(false);
  }
  phase_ = Phase::kWriting;
  again_ns_ = clock_.monotonic_ns();
  early_since_ns_ = 0;
  metrics_.active.set(1);
  if (writing.base) metrics_.base_time.set(static_cast<double>(writing.base->time_ms) / 1000);
  if (writing.base) without_base_since_ns_.store(0);
  if (!writing.base && without_base_since_ns_.load() == 0) without_base_since_ns_.store(again_ns_);
  {
    const std::lock_guard lock(mutex_);
    writing_ = std::move(writing);
  }
  dependencies_.wake_keeper();
}

void LogWriter::announce(const Writing& writing) {
  const std::string folder = chain_folder(writing.chain);
  if (!new_chain_reason_.empty()) {
    log_.info(
        "archive begins a new chain",
        {{"chain", folder}, {"revision", writing.stored.revision}, {"reason", new_chain_reason_}});
    metrics_.new_chains.add();
  }
  log_.info("archiving", {{"chain", folder},
                          {"after-index", writing.stored.index},
                          {"after-revision", writing.stored.revision}});
}

void LogWriter::store_file() {
  again_ns_ = clock_.monotonic_ns() + options_.interval_ns;
  const Reach end = unstored_->end;
  LogFile file{.from = writing_->stored.index,
               .to = end.index,
               .revision = end.revision,
               .time_ms = end.time_ms,
               .writer = writer_of(last_chain_.id)};
  file.name = log_name(last_chain_, file);
  const std::string content = std::move(unstored_->log).finish();
  unstored_.reset();
  const Status stored = store_.put(file.name, content);
  if (stored) {
    note_stored(file, content.size());
    if (must_store_soon_.exchange(false)) dependencies_.wake_keeper();
    return;
  }
  // A finished frame takes nothing more, so the next attempt begins a new one with the same pieces.
  const Status added =
      unstored_.emplace(Unstored{end}).log.add_frames(Decompressor(content, kMaxLogBytes));
  if (!added) return give_up(added.error());
  note_failure(stored.error());
  has_put_failed_ = true;
  again_ns_ = clock_.monotonic_ns() + std::min(options_.interval_ns, kSecondNs);
  if (clock_.monotonic_ns() - failing_since_ns_ >= kWriterTimeoutNs) back_off(kWriterTimeoutNs);
}

void LogWriter::note_stored(const LogFile& file, std::size_t bytes) {
  failing_since_ns_ = 0;
  is_failure_logged_.store(false);
  if (std::exchange(has_put_failed_, false)) announce(*writing());
  metrics_.bytes.add(static_cast<double>(bytes));
  metrics_.revision.set(static_cast<double>(file.revision.value));
  const std::lock_guard lock(mutex_);
  writing_->stored = file.end();
  if (writing_->base) metrics_.restorable_time.set(static_cast<double>(file.time_ms) / 1000);
  writing_->log_bytes += bytes;
  if (std::chrono::duration<double>(lag_seconds()) >= kMaxLag) ++writing_->late_files;
  waiting_bytes_ = 0;
  for (const Arrived& one : arrived_) waiting_bytes_ += one.bytes;
  behind_since_ns_.store(arrived_.empty() ? 0 : arrived_.front().arrived_ns);
}

// Drops all that is not stored. The way back is the same as after a start.
void LogWriter::give_up(const Error& error) {
  note_failure(error);
  back_off(kWriterTimeoutNs);
}

void LogWriter::note_failure(const Error& error) {
  metrics_.failures.add();
  if (failing_since_ns_ == 0) failing_since_ns_ = clock_.monotonic_ns();
  if (is_failure_logged_.exchange(true)) return;
  log_.warn("archive cannot be written", {base::LogField(error)});
}

void LogWriter::finish() {
  take_in();
  if (phase_ == Phase::kWriting && unstored_) store_file();
  // Another program may run on the data next, such as Go's etcd.
  writers_.restart(dependencies_.new_writer_id(), dependencies_.position().index);
  save_writers();
  stand_by();
}

std::optional<Writing> LogWriter::writing() const {
  const std::lock_guard lock(mutex_);
  return writing_;
}

void LogWriter::base_stored(const Base& base) {
  metrics_.base_time.set(static_cast<double>(base.time_ms) / 1000);
  const std::lock_guard lock(mutex_);
  if (!writing_ || writing_->chain.id != base.chain) return;
  writing_->base = base;
  writing_->log_bytes = 0;
  without_base_since_ns_.store(0);
}

void LogWriter::base_lost(ChainId chain) {
  const std::lock_guard lock(mutex_);
  if (!writing_ || writing_->chain.id != chain || !writing_->base) return;
  writing_->base.reset();
  without_base_since_ns_.store(clock_.monotonic_ns());
}

void LogWriter::store_soon() {
  must_store_soon_.store(true);
  dependencies_.wake();
}

double LogWriter::behind_seconds() const {
  const std::int64_t since_ns = without_base_since_ns_.load();
  const std::int64_t without_base_ns = since_ns == 0 ? 0 : clock_.monotonic_ns() - since_ns;
  return std::max(lag_seconds(), static_cast<double>(without_base_ns) / kSecondNs);
}

double LogWriter::lag_seconds() const {
  const std::int64_t since_ns = behind_since_ns_.load();
  if (since_ns == 0) return 0;
  const std::int64_t by_choice_ns = std::max(options_.interval_ns, Options().interval_ns);
  const std::int64_t late_ns =
      clock_.monotonic_ns() - since_ns - (by_choice_ns - Options().interval_ns);
  return static_cast<double>(std::max<std::int64_t>(late_ns, 0)) / kSecondNs;
}

}  // namespace etcd::archive
