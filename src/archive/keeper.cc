#include "archive/keeper.h"

#include <algorithm>
#include <chrono>
#include <cstdlib>
#include <utility>

#include "archive/base_writer.h"
#include "archive/catalog.h"
#include "archive/checker.h"
#include "archive/fetched_log.h"
#include "mvcc/newest_revision.h"

namespace etcd::archive {

namespace {

constexpr std::int64_t kWorkSecondNs = 1'000'000'000;
constexpr std::int64_t kWorkNsPerMs = 1'000'000;
constexpr std::int64_t kAfterFailureNs = 10 * kWorkSecondNs;
// An unfinished file that is younger may belong to a member that is still writing it.
constexpr std::chrono::milliseconds kMaxPutTime = std::chrono::hours(1);

// Whether the storage still has what was stored: a disk may be gone from its folder, or somebody
// has removed files.
bool has_all(const Chain* newest, const Writing& writing) {
  if (newest == nullptr || chain_folder(*newest) != chain_folder(writing.chain)) return false;
  const Base* base = newest_base(*newest, [](const Base&) { return true; });
  return reach_of(*newest, *base).index >= writing.stored.index;
}

}  // namespace

Keeper::Keeper(Store& store, base::FileSystem& files, LogWriter& writer, Options options,
               Outlets outlets, const Metrics& metrics, base::Clock& clock, base::Logger& log)
    : store_(store),
      files_(files),
      writer_(writer),
      options_(std::move(options)),
      outlets_(std::move(outlets)),
      metrics_(metrics),
      clock_(clock),
      log_(log),
      db_(outlets_.read_db, outlets_.wake),
      hash_([this](auto done) { outlets_.hash(base_->revision, std::move(done)); }, outlets_.wake),
      tidy_ns_(clock.monotonic_ns() + options_.tidy_interval_ns) {}

std::int64_t Keeper::step() {
  work_on_base();
  if (clock_.monotonic_ns() >= tidy_ns_) tidy();
  return clock_.monotonic_ns() + kWorkSecondNs;
}

bool Keeper::base_is_due(const Writing& writing) const {
  if (clock_.monotonic_ns() < next_base_ns_) return false;
  if (!writing.base) return true;
  // A clock may have been ahead when the base was made.
  const std::int64_t age_ms = std::abs(clock_.wall_ns() / kWorkNsPerMs - writing.base->time_ms);
  return needs_base_ || age_ms >= options_.base_interval_ns / kWorkNsPerMs ||
         writing.log_bytes > std::max(writing.base->size, options_.least_log_bytes);
}

// Asks for the db, then for its hash, and stores both.
void Keeper::work_on_base() {
  if (!base_) {
    auto writing = writer_.writing();
    if (writing && base_is_due(*writing)) begin_base(std::move(*writing));
  }
  if (!base_) return;
  if (auto db = db_.take()) {
    const auto revision = mvcc::newest_revision(*db);
    base_->revision = std::max(revision.value_or(Revision(1)), Revision(1));
    base_->time_ms = clock_.wall_ns() / kWorkNsPerMs;
    base_->db = std::move(*db);
    hash_.ask();
  }
  if (const auto hash = hash_.take()) {
    const Status stored = store_base(*hash);
    if (stored || stored.error().code != Errc::kCanceled)
      note("failed to store a copy of the db in the archive", stored);
    if (stored) needs_base_ = false;
    if (!stored) next_base_ns_ = clock_.monotonic_ns() + kAfterFailureNs;
    // Only tidy() makes room.
    if (!stored && stored.error().code == Errc::kNoSpace)
      next_base_ns_ = std::max(next_base_ns_, tidy_ns_);
    base_.reset();
  }
}

void Keeper::begin_base(Writing writing) {
  base_.emplace(BaseAtWork{.writing = std::move(writing), .db = {}, .revision = {}});
  db_.ask();
}

Status Keeper::store_base(std::optional<BaseHash> hash) {
  TRY_ASSIGN(const Base base,
             write_base(store_, {.chain = base_->writing.chain,
                                 .db = *base_->db,
                                 .member = options_.member,
                                 .time_ms = base_->time_ms,
                                 .writer = options_.writer,
                                 .hash = hash,
                                 .is_wanted = [this] { return !is_abandoned(); }}));
  metrics_.bytes.add(static_cast<double>(base.size));
  log_.info("stored a copy of the db in the archive",
            {{"folder", base.folder}, {"revision", base.revision}, {"bytes", base.size}});
  writer_.base_stored(base_->writing.chain, base);
  if (is_abandoned()) return store_.remove(base.folder + std::string(kBaseDescription));
  return {};
}

// A chain that gets its first base when others have gone on with an earlier one must not count.
bool Keeper::is_abandoned() const {
  const auto writing = writer_.writing();
  const std::string folder = chain_folder(base_->writing.chain);
  return !base_->writing.base && (!writing || chain_folder(writing->chain) != folder);
}

// A member whose turn it is removes what is old even if it cannot write: the storage may be full.
void Keeper::tidy() {
  tidy_ns_ = clock_.monotonic_ns() + options_.tidy_interval_ns;
  const bool is_keeper = writer_.has_turn();
  const bool checks = !options_.check_path.empty() && outlets_.is_checker();
  if (!is_keeper && !checks) return;
  const auto writing = writer_.writing();  // before the list, which then has all that is stored
  const auto objects = store_.list(cluster_folder(options_.cluster));
  note("failed to list the archive", objects ? Status() : fail(objects.error()));
  if (!objects) return;
  std::vector<Chain> chains = read_catalog(*objects);
  // A busy cluster with a small db makes several bases in the time between two calls.
  while (checks && check_next(chains) && clock_.monotonic_ns() < tidy_ns_) {
  }
  if (!is_keeper) return;
  const Chain* newest = newest_chain(chains);
  const bool is_followed = writing && writing->base;
  if (is_followed && !has_all(newest, *writing)) return writer_.begin_again();
  note("failed to remove joined files from the archive", remove_joined(*objects));
  if (is_followed) join(*newest);
  note("failed to remove old files from the archive", remove_old(*objects));
}

void Keeper::join(const Chain& chain) {
  const Status joined = merge_logs(store_, chain, {.writer = options_.writer}, joined_);
  note("failed to join files of the archive", joined);
  if (joined || !is_unreadable(joined.error())) return;
  // What lies behind that file cannot be restored, but from a new base.
  if (std::exchange(damaged_, joined.error().detail) != joined.error().detail) needs_base_ = true;
}

// Those that the last call of join() has made superfluous. Readers that had listed them before have
// had the time in between.
Status Keeper::remove_joined(const std::vector<StoredObject>& objects) {
  for (const JoinedFile& file : std::exchange(joined_, {})) {
    if (!std::ranges::binary_search(objects, file.name, {}, &StoredObject::name)) continue;
    for (const std::string& part : file.parts) TRY(store_.remove(part));
  }
  return {};
}

Status Keeper::remove_old(const std::vector<StoredObject>& objects) {
  Keep keep = options_.keep;
  keep.now_ms = clock_.wall_ns() / kWorkNsPerMs;
  for (const std::string& name : removable_objects(objects, options_.cluster, keep))
    TRY(store_.remove(name));
  if (objects.empty()) return {};
  const std::int64_t storage_ms = std::ranges::max(objects, {}, &StoredObject::time_ms).time_ms;
  return store_.remove_unfinished(cluster_folder(options_.cluster),
                                  std::min(storage_ms, keep.now_ms) - kMaxPutTime.count());
}

// Where a base does not pass, the next one shows whether the archive is good from there on.
bool Keeper::check_next(std::vector<Chain>& chains) {
  if (chains.empty()) return false;
  const Base* last = newest_base(chains.back(), [](const Base& one) { return one.is_checked; });
  if (last != nullptr) metrics_.checked_time.set(static_cast<double>(last->stored_ms) / 1e3);
  const Base* base = next_unchecked(chains.back(), left_out_);
  if (base == nullptr) return false;
  const Progress go_on = [&](std::uint64_t, std::uint64_t) { return outlets_.go_on(); };
  const auto hash = check_base({.store = store_,
                                .files = files_,
                                .chain = chains.back(),
                                .base = *base,
                                .has_room = outlets_.has_room},
                               options_.check_path, go_on);
  const bool is_wrong = !hash && is_unreadable(hash.error());
  if (is_wrong || (hash && !*hash)) left_out_.insert(base->folder);
  if (is_wrong) {
    metrics_.failures.add();
    log_.error("archive check failed", {{"folder", base->folder}, base::LogField(hash.error())});
    return true;
  }
  Status noted = hash ? Status() : fail(hash.error());
  if (hash && *hash) noted = mark_checked(store_, *base, **hash);
  note("the archive could not be checked", noted);
  if (!noted || !*hash) return noted.has_value();
  log_.info("archive checked by restoring",
            {{"folder", base->folder}, {"revision", base->revision}});
  const std::int64_t now_ms = clock_.wall_ns() / kWorkNsPerMs;
  metrics_.checked_time.set(static_cast<double>(now_ms) / 1e3);
  Base& checked = *std::ranges::find(chains.back().bases, base->folder, &Base::folder);
  checked.is_checked = true;
  checked.stored_ms = now_ms;
  return true;
}

// Logs the first failure of several, and none of an outage that the log's writer has reported. A
// writer that is not in turn does not notice the end of an outage.
void Keeper::note(const char* failure, const Status& outcome) {
  if (outcome) {
    failing_.erase(failure);
    return;
  }
  metrics_.failures.add();
  const bool is_logged = writer_.has_turn() && writer_.is_failure_logged();
  if (outcome.error().code == Errc::kStopped || is_logged) return;
  if (failing_.insert(failure).second) log_.warn(failure, {base::LogField(outcome.error())});
}

}  // namespace etcd::archive
