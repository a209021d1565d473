#include "archive/log_writer.h"

#include <algorithm>
#include <limits>
#include <utility>

#include "apply/db_meta.h"
#include "archive/continuation.h"
#include "base/check.h"
#include "cluster/member.h"
#include "mvcc/newest_revision.h"

namespace etcd::archive {

namespace {

constexpr std::int64_t kLogNsPerMs = 1'000'000;
constexpr std::int64_t kSecondNs = 1000 * kLogNsPerMs;
constexpr std::int64_t kPatienceNs = 10 * kSecondNs;
constexpr std::size_t kMomentsKept = 3600;
constexpr std::size_t kMaxArrived = 100;  // deltas, of 100 ms each
// A delta comes when a flush begins, so two cores get work at once. Clients' requests go first
// after each slice of it, but only for so long: the next delta must not find it unfinished.
constexpr std::size_t kSliceBytes = 64 << 10;
constexpr std::int64_t kGiveWayNs = 40 * kLogNsPerMs;

// Cheap, for the apply thread: there are few writes beside those of the key space.
std::size_t bytes_of(const apply::Delta& delta) {
  std::size_t bytes = delta.key_space_bytes;
  for (const bolt::Write& write : delta.others)
    bytes += write.key.size() + (write.value ? write.value->size() : 0);
  return bytes;
}

}  // namespace

LogWriter::LogWriter(Store& store, Options options, Outlets outlets, const Metrics& metrics,
                     base::Clock& clock, base::Logger& log)
    : store_(store),
      options_(options),
      outlets_(std::move(outlets)),
      metrics_(metrics),
      clock_(clock),
      log_(log),
      db_(outlets_.read_db, outlets_.wake) {}

std::int64_t LogWriter::step() {
  note_moment();
  if (!has_turn()) {
    if (phase_ != Phase::kStandby) stand_by();
    return moment_ns_ + kSecondNs;
  }
  if (must_begin_again_.exchange(false) && phase_ == Phase::kWriting) rest(0);
  const std::int64_t now_ns = clock_.monotonic_ns();
  const bool may_begin = phase_ == Phase::kStandby || phase_ == Phase::kRests;
  if (may_begin && now_ns >= again_ns_) begin();
  if (phase_ == Phase::kAsksForDb) {
    if (const auto db = db_.take()) go_on_from(*db);
  }
  take_in();
  if (phase_ == Phase::kWriting && unstored_ && is_time_to_store()) store_file();
  return next_step_ns();
}

// With a long interval, a busy member stores earlier: before there is no more room for changes.
bool LogWriter::is_time_to_store() const {
  if (clock_.monotonic_ns() >= again_ns_) return true;
  const std::lock_guard lock(mutex_);
  return !has_put_failed_ && waiting_bytes_ > options_.max_waiting_bytes / 4;
}

std::int64_t LogWriter::next_step_ns() const {
  const std::int64_t next_moment_ns = moment_ns_ + kSecondNs;
  const bool waits = phase_ == Phase::kRests || (phase_ == Phase::kWriting && unstored_);
  return waits ? std::min(again_ns_, next_moment_ns) : next_moment_ns;
}

// Also while others write: this member may have to go on, and then needs the times in between.
void LogWriter::note_moment() {
  const std::int64_t now_ns = clock_.monotonic_ns();
  if (now_ns < moment_ns_ + kSecondNs) return;
  moment_ns_ = now_ns;
  const Revision revision = outlets_.revision();
  if (!moments_.empty() && moments_.back().revision == revision) return;
  moments_.push_back({clock_.wall_ns() / kLogNsPerMs, revision});
  if (moments_.size() > kMomentsKept) moments_.pop_front();
}

// Lists the archive before it asks for changes: a large one takes longer to list than changes may
// wait here.
void LogWriter::begin() {
  if (behind_since_ns_.load() == 0) behind_since_ns_.store(clock_.monotonic_ns());
  const auto objects = store_.list(cluster_folder(options_.cluster));
  if (!objects) return give_up(objects.error());
  chains_ = read_catalog(*objects);
  phase_ = Phase::kAsksForDb;
  wants_.store(true);  // before the question: what comes after the db must not be missed
  db_.ask();
}

void LogWriter::stand_by() {
  rest(0);
  phase_ = Phase::kStandby;
  behind_since_ns_.store(0);
}

void LogWriter::rest(std::int64_t for_ns) {
  phase_ = Phase::kRests;
  again_ns_ = clock_.monotonic_ns() + for_ns;
  db_.forget();
  chains_.clear();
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
  std::vector<Arrived> dropped;  // freed without the lock
  {
    const std::lock_guard lock(mutex_);
    // The archive thread has given up meanwhile. Kept, the delta would hold the db's old pages.
    if (!wants_.load()) return;
    const std::int64_t now_ns = clock_.monotonic_ns();
    if (behind_since_ns_.load() == 0) behind_since_ns_.store(now_ns);
    waiting_bytes_ += bytes;
    arrived_.push_back({std::move(delta), clock_.wall_ns() / kLogNsPerMs, now_ns, bytes});
    if (waiting_bytes_ > options_.max_waiting_bytes || arrived_.size() > kMaxArrived) {
      is_overrun_ = true;
      wants_.store(false);
      dropped.swap(arrived_);
    }
  }
  outlets_.wake();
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
    const auto piece = encode_live(one.delta, in_order(one.time_ms));
    if (!piece) return give_up(piece.error());
    if (phase_ == Phase::kWriting) add(*piece, one.arrived_ns + kGiveWayNs);
  }
  // A new chain has no pieces, but a full storage takes none either.
  if (phase_ == Phase::kWriting && !unstored_ && !has_put_failed_) note_nothing_waits();
}

void LogWriter::note_nothing_waits() {
  const std::lock_guard lock(mutex_);
  if (arrived_.empty()) behind_since_ns_.store(0);
}

// Gives way to other threads until `hurry_ns`.
void LogWriter::add(const Piece& piece, std::int64_t hurry_ns) {
  const LogIndex end = unstored_ ? unstored_->end.index : writing_->stored.index;
  if (piece.to <= end) return;  // the db had it
  if (piece.from > end) {
    log_.info("the archive lacks entries that came with a snapshot", {{"after-index", end}});
    return rest(0);
  }
  if (!unstored_) unstored_.emplace(Unstored());
  unstored_->end = {piece.to, piece.revision, piece.time_ms};
  for (std::size_t from = 0; from < piece.log.size(); from += kSliceBytes) {
    if (clock_.monotonic_ns() < hurry_ns) outlets_.give_way();
    unstored_->log.add(std::string_view(piece.log).substr(from, kSliceBytes));
  }
}

// The clocks of two members differ a little: a hand-over must not take time back. A clock that was
// set stays as it is.
std::int64_t LogWriter::in_order(std::int64_t time_ms) {
  const bool is_little = time_ms < last_ms_ && last_ms_ - time_ms < kPatienceNs / kLogNsPerMs;
  last_ms_ = is_little ? last_ms_ : time_ms;
  return last_ms_;
}

void LogWriter::go_on_from(const bolt::ReadTx& db) {
  const Status chosen = choose_chain(db);
  if (!chosen) give_up(chosen.error());
}

Status LogWriter::choose_chain(const bolt::ReadTx& db) {
  using Kind = Continuation::Kind;
  const std::vector<Chain> chains = std::exchange(chains_, {});
  const Chain* newest = newest_chain(chains);
  const std::uint32_t number = chains.empty() ? 1 : chains.back().number + 1;
  if (newest == nullptr) return begin_chain(db, number, "there is none");
  TRY_ASSIGN(const Continuation found, compare_with_chain(store_, *newest, db));
  if (found.kind == Kind::kImpossible) return begin_chain(db, number, found.reason);
  if (found.kind == Kind::kPossible) return continue_chain(*newest, found.archived, db, number);
  const std::int64_t now_ns = clock_.monotonic_ns();
  if (early_since_ns_ == 0) early_since_ns_ = now_ns;
  if (now_ns - early_since_ns_ >= kPatienceNs)
    return begin_chain(db, number, "it is ahead of this member");
  rest(kSecondNs);
  return {};
}

Status LogWriter::begin_chain(const bolt::ReadTx& db, std::uint32_t number,
                              const std::string& reason) {
  TRY_ASSIGN(const apply::DbMeta meta, apply::read_db_meta(db));
  TRY_ASSIGN(const Revision revision, mvcc::newest_revision(db));
  Writing writing{
      .chain = {.cluster = options_.cluster, .number = number, .member = options_.member},
      .stored = {meta.index, std::max(revision, Revision(1)), clock_.wall_ns() / kLogNsPerMs}};
  start_writing(std::move(writing), reason);
  outlets_.ask_for_base();
  return {};
}

Status LogWriter::continue_chain(const Chain& chain, const Reach& archived, const bolt::ReadTx& db,
                                 std::uint32_t next_number) {
  TRY_ASSIGN(const apply::DbMeta meta, apply::read_db_meta(db));
  TRY_ASSIGN(const Revision newest, mvcc::newest_revision(db));
  std::optional<Piece> missing;
  if (meta.index > archived.index) {
    auto piece = encode_catch_up({.db = db,
                                  .archived = archived,
                                  .moments = moments_since(archived, newest),
                                  .max_bytes = options_.max_waiting_bytes});
    if (!piece) return begin_chain(db, next_number, describe(piece.error()));
    missing = std::move(*piece);
  } else {
    has_put_failed_ = false;  // it had stored all the same
  }
  Writing writing{
      .chain = {.cluster = chain.cluster, .number = chain.number, .member = chain.member},
      .stored = archived,
      .base = *newest_base(chain, [](const Base&) { return true; })};
  for (const LogFile* file : logs_from(chain, writing.base->index)) writing.log_bytes += file->size;
  start_writing(std::move(writing), std::nullopt);
  if (missing) add(*missing, 0);
  return {};
}

std::vector<Moment> LogWriter::moments_since(const Reach& archived, Revision newest) const {
  std::vector<Moment> moments;
  for (const Moment& moment : moments_) {
    const bool is_new = moment.revision > archived.revision && moment.time_ms > archived.time_ms;
    if (is_new && moment.revision < newest) moments.push_back(moment);
  }
  moments.push_back({std::max(clock_.wall_ns() / kLogNsPerMs, archived.time_ms), newest});
  return moments;
}

void LogWriter::start_writing(Writing writing, std::optional<std::string> new_chain_reason) {
  new_chain_reason_ = std::move(new_chain_reason);
  if (!has_put_failed_) {
    announce(writing);
    failing_since_ns_ = 0;
    is_failure_logged_.store(false);
  }
  phase_ = Phase::kWriting;
  again_ns_ = clock_.monotonic_ns();
  early_since_ns_ = 0;
  last_ms_ = writing.stored.time_ms;
  metrics_.active.set(1);
  const std::lock_guard lock(mutex_);
  writing_ = std::move(writing);
}

void LogWriter::announce(const Writing& writing) {
  const std::string folder = chain_folder(writing.chain);
  if (new_chain_reason_) {
    log_.info(
        "archive begins a new chain",
        {{"chain", folder}, {"revision", writing.stored.revision}, {"reason", *new_chain_reason_}});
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
               .writer = options_.writer};
  file.name = log_name(writing_->chain, file);
  const std::string content = std::move(unstored_->log).finish();
  unstored_.reset();
  const Status stored = store_.put(file.name, content);
  if (stored) return note_stored(file, content.size());
  // A finished frame takes nothing more, so the next attempt begins a new one with the same pieces.
  const auto log = decompress(content, kMaxLogBytes);
  if (!log) return give_up(log.error());
  unstored_.emplace(Unstored{end}).log.add(*log);
  note_failure(stored.error());
  has_put_failed_ = true;
  again_ns_ = clock_.monotonic_ns() + std::min(options_.interval_ns, kSecondNs);
  if (clock_.monotonic_ns() - failing_since_ns_ >= kPatienceNs) rest(kPatienceNs);
}

void LogWriter::note_stored(const LogFile& file, std::size_t bytes) {
  failing_since_ns_ = 0;
  is_failure_logged_.store(false);
  if (std::exchange(has_put_failed_, false)) announce(*writing_);
  metrics_.bytes.add(static_cast<double>(bytes));
  metrics_.revision.set(static_cast<double>(file.revision.value));
  const std::lock_guard lock(mutex_);
  writing_->stored = {file.to, file.revision, file.time_ms};
  writing_->log_bytes += bytes;
  waiting_bytes_ = 0;
  for (const Arrived& one : arrived_) waiting_bytes_ += one.bytes;
  behind_since_ns_.store(arrived_.empty() ? 0 : arrived_.front().arrived_ns);
}

// Drops all that is not stored. The way back is the same as after a start.
void LogWriter::give_up(const Error& error) {
  note_failure(error);
  rest(kPatienceNs);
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
  stand_by();
}

std::optional<Writing> LogWriter::writing() const {
  const std::lock_guard lock(mutex_);
  return writing_;
}

void LogWriter::base_stored(const Chain& chain, const Base& base) {
  metrics_.base_time.set(static_cast<double>(base.time_ms) / 1000);
  const std::lock_guard lock(mutex_);
  if (!writing_ || chain_folder(writing_->chain) != chain_folder(chain)) return;
  writing_->base = base;
  writing_->log_bytes = 0;
}

double LogWriter::behind_seconds() const {
  const std::int64_t since_ns = behind_since_ns_.load();
  if (since_ns == 0) return 0;
  const std::int64_t by_choice_ns = std::max(options_.interval_ns, Options().interval_ns);
  const std::int64_t late_ns =
      clock_.monotonic_ns() - since_ns - (by_choice_ns - Options().interval_ns);
  return static_cast<double>(std::max<std::int64_t>(late_ns, 0)) / kSecondNs;
}

}  // namespace etcd::archive
