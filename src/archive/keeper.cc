#include "archive/keeper.h"

#include <algorithm>
#include <chrono>
#include <cstdlib>
#include <memory>
#include <string_view>
#include <utility>

#include "apply/db_meta.h"
#include "archive/base_writer.h"
#include "archive/catalog.h"
#include "archive/checker.h"
#include "archive/fetched_log.h"
#include "archive/key_rules.h"
#include "base/go_text.h"
#include "mvcc/newest_revision.h"

namespace etcd::archive {

namespace {

constexpr std::int64_t kWorkSecondNs = 1'000'000'000;
constexpr std::int64_t kWorkNsPerMs = 1'000'000;
constexpr std::int64_t kAfterFailureNs = 10 * kWorkSecondNs;
// The member that wrote before has stopped by then.
constexpr std::int64_t kHandOverNs = 5 * kWorkSecondNs;
// An unfinished file that is younger may belong to a member that is still writing it.
constexpr std::chrono::milliseconds kMaxPutTime = std::chrono::hours(1);

bool has_log_file(const std::vector<Chain>& catalog, const std::string& name) {
  return std::ranges::any_of(catalog, [&](const Chain& chain) {
    return name.starts_with(chain_folder(chain)) &&
           std::ranges::find(chain.logs, name, &LogFile::name) != chain.logs.end();
  });
}

// The leader joins and expires files while another member checks them, and around a leader change
// two members do both. So a missing file is damage only if the storage still lists it. Otherwise
// the work is repeated with the next listing, which shows whether a needed file is gone.
bool is_listing_outdated(Store& store, const Error& error) {
  if (error.code != Errc::kNotExist) return false;
  const std::string folder = error.path.substr(0, error.path.rfind('/') + 1);
  const std::string name =
      folder == error.path ? folder + std::string(kBaseDescription) : error.path;
  const auto listed = store.list(folder);
  return !listed || std::ranges::count(*listed, name, &StoredObject::name) == 0;
}

bool is_damage(Store& store, const Error& error) {
  return is_unreadable(error) && !is_listing_outdated(store, error);
}

}  // namespace

Keeper::Keeper(Store& store, base::FileSystem& files, LogWriter& writer, Options options,
               Dependencies dependencies, const Metrics& metrics, base::Clock& clock,
               base::Logger& log)
    : store_(store),
      files_(files),
      writer_(writer),
      options_(std::move(options)),
      dependencies_(std::move(dependencies)),
      metrics_(metrics),
      clock_(clock),
      log_(log),
      db_(dependencies_.read_db, dependencies_.wake),
      hash_([this](auto done) { dependencies_.hash(base_->state.revision, std::move(done)); },
            dependencies_.wake),
      tidy_ns_(clock.monotonic_ns() + options_.tidy_interval_ns) {}

std::int64_t Keeper::step() {
  if (!writer_.has_turn()) metrics_.foreign_histories.set(0);
  if (!base_) look_at_new_chain();
  if (!base_) probe_base();
  work_on_base();
  if (!base_ && clock_.monotonic_ns() >= tidy_ns_) tidy();
  return clock_.monotonic_ns() + kWorkSecondNs;
}

std::int64_t Keeper::now_ms() const {
  return clock_.wall_ns() / kWorkNsPerMs;
}

// A member that finds nothing to continue in a folder that is not empty must say so at once. After
// a lag, another member may have left a branch, which readers take for a history until it is noted.
void Keeper::look_at_new_chain() {
  const auto writing = writer_.writing();
  if (!writing) return;
  const std::int64_t now_ns = clock_.monotonic_ns();
  if (std::exchange(late_files_, writing->late_files) < writing->late_files)
    survey_ns_ = now_ns + kHandOverNs;
  if (std::exchange(surveyed_chain_, writing->chain.id) != writing->chain.id) {
    survey_ns_ = now_ns + kHandOverNs;
    if (writing->base || writing->chain.number == 1) return;
  } else if (survey_ns_ && now_ns >= *survey_ns_) {
    survey_ns_.reset();
  } else {
    return;
  }
  if (!survey()) survey_ns_ = now_ns + kAfterFailureNs;
}

// A disk may have been mounted over the folder, or the bucket may have been emptied.
void Keeper::probe_base() {
  const auto writing = writer_.writing();
  if (!writing || !writing->base || clock_.monotonic_ns() < probe_ns_) return;
  probe_ns_ = clock_.monotonic_ns() + kAfterFailureNs;
  const auto found = store_.get(writing->base->folder + std::string(kBaseDescription));
  if (!found && found.error().code == Errc::kNotExist) tidy_ns_ = 0;
}

bool Keeper::base_is_due(const Writing& writing) const {
  if (clock_.monotonic_ns() < next_base_ns_) return false;
  if (!writing.base || key_lacks_base_) return true;
  // A clock may have been ahead when the base was made.
  const std::int64_t age_ms = std::abs(now_ms() - writing.base->time_ms);
  return age_ms >= options_.base_interval_ns / kWorkNsPerMs ||
         writing.log_bytes > std::max(writing.base->size, options_.min_log_bytes);
}

// Asks for the db, then for its hash, and stores both. The log must have come as far first: else a
// crash would leave what looks like missing files.
void Keeper::work_on_base() {
  const auto writing = writer_.writing();
  if (base_ && (!writing || writing->chain.id != base_->chain.id)) {
    db_.forget();
    hash_.forget();
    base_.reset();
  }
  if (!base_ && writing && base_is_due(*writing)) {
    base_.emplace(BaseAtWork{.chain = writing->chain});
    db_.ask();
  }
  if (!base_) return;
  if (auto db = db_.take()) take_db(std::move(*db));
  if (auto hash = hash_.take()) base_->hash = *hash;
  if (!base_->hash) return;
  if (writing->stored.index >= base_->state.index) {
    finish_base();
  } else if (clock_.monotonic_ns() >= base_->deadline_ns) {
    // The db came with a snapshot, so no delta leads to it.
    base_.reset();
    writer_.begin_again();
  } else {
    writer_.store_soon();
  }
}

void Keeper::take_db(bolt::ReadTx db) {
  const auto meta = apply::read_db_meta(db);
  const Revision revision = mvcc::newest_revision(db).value_or(Revision(1));
  base_->state = {meta ? meta->index : LogIndex(), std::max(revision, Revision(1)), now_ms()};
  base_->deadline_ns = clock_.monotonic_ns() + 3 * kAfterFailureNs;
  base_->db = std::move(db);
  hash_.ask();
}

void Keeper::finish_base() {
  const Status stored = store_base();
  base_.reset();
  note("failed to store a copy of the db in the archive", stored);
  if (stored) return;
  next_base_ns_ = clock_.monotonic_ns() + kAfterFailureNs;
  // Only tidy() frees space.
  if (stored.error().code == Errc::kNoSpace) next_base_ns_ = std::max(next_base_ns_, tidy_ns_);
}

Status Keeper::store_base() {
  TRY_ASSIGN(const Base base, write_base(store_, {.chain = base_->chain,
                                                  .db = *base_->db,
                                                  .member = options_.member,
                                                  .time_ms = base_->state.time_ms,
                                                  .hash = *base_->hash,
                                                  .on_damage = dependencies_.on_damage}));
  metrics_.bytes.add(static_cast<double>(base.size));
  log_.info("stored a copy of the db in the archive",
            {{"folder", base.folder}, {"revision", base.revision}, {"bytes", base.size}});
  writer_.base_stored(base);
  key_lacks_base_ = false;
  return {};
}

// Only a member that writes has compared the archive with its db, and can judge it. Returns nothing
// if this member must not change the archive.
std::optional<Survey> Keeper::survey() {
  const auto writing = writer_.writing();
  auto found = survey_archive(store_, options_.cluster, writer_.writers());
  note("failed to list the archive", found ? Status() : fail(found.error()));
  if (!found) return std::nullopt;
  if (!check_key_is_not_missing(store_, found->catalog, writer_.writers())) {
    if (writing) writer_.begin_again();  // The writer reports it.
    return std::nullopt;
  }
  if (writing) {
    report_foreign(*found);
    look_for_base_with_key(*found, *writing);
    note("failed to note side branches in the archive", note_side_branches(store_, *found));
  }
  return std::move(*found);
}

// After a rotation, the newest state would need the old key until the next scheduled base.
void Keeper::look_for_base_with_key(const Survey& survey, const Writing& writing) {
  if (!store_.encrypts() || !survey.own || !writing.base || key_lacks_base_) return;
  if (writing.base->writer == writer_of(writing.chain.id)) return;
  key_lacks_base_ = !has_base_with_current_key(store_, *survey.own);
  if (key_lacks_base_)
    log_.info("no copy of the db in the archive has this key; a new one follows");
}

void Keeper::report_foreign(const Survey& survey) {
  metrics_.foreign_histories.set(static_cast<double>(survey.foreign.size()));
  std::vector<HistoryPtr> all = survey.foreign;
  if (survey.own) all.push_back(survey.own);
  std::string ids;
  for (const HistoryPtr& history : survey.foreign)
    ids += (ids.empty() ? "" : ",") + id_among(*history, all);
  if (std::exchange(foreign_, ids) == ids || ids.empty()) return;
  const Reach end = end_of(*survey.foreign.front());
  log_.error(
      "the archive has another history with this cluster's id; this member may have started empty, "
      "or be a clone",
      {{"histories", ids}, {"their-revision", end.revision}});
}

// A member whose turn it is removes what is old even if it cannot write: the storage may be full.
void Keeper::tidy() {
  tidy_ns_ = clock_.monotonic_ns() + options_.tidy_interval_ns;
  const bool is_keeper = writer_.has_turn();
  const bool checks = !options_.check_path.empty() && dependencies_.is_checker();
  if (!is_keeper && !checks) return;
  const auto writing = writer_.writing();  // The listing after this has all that is stored.
  std::optional<Survey> found = survey();
  if (!found) return;
  if (found->own && checks) {
    const auto own = std::make_shared<History>(*found->own);
    const Base* last = newest_base(*own, [](const Base& one) { return one.is_checked; });
    if (last != nullptr) metrics_.checked_time.set(static_cast<double>(last->stored_ms) / 1e3);
    checks_.begin_round(*own);
    // A busy cluster with a small db makes several bases in the time between two calls.
    while (check_next(*own) && clock_.monotonic_ns() < tidy_ns_) {
    }
    found->own = own;
  }
  if (!is_keeper) return;
  if (writing) check_own_chain(*found, *writing);
  if (!found->own) return;
  note("failed to remove joined files from the archive", remove_joined(found->catalog));
  note("failed to remove old files from the archive", remove_old(*found));
  if (writing) join(*found, *writing);
}

// A disk may be gone from its folder, or somebody may have removed files.
void Keeper::check_own_chain(const Survey& survey, const Writing& writing) {
  if (!writing.base) return;
  const Chain* const stored = find_chain(survey.catalog, writing.chain.id);
  const History history = merge_chains(survey.catalog, stored != nullptr ? *stored : writing.chain);
  const Base* const base = newest_base(history);
  // The own history has the results of this member's last check.
  const Base* const checked = survey.own ? newest_base(*survey.own) : nullptr;
  if (checked != nullptr && checked->is_damaged) return writer_.base_lost(writing.chain.id);
  if (base != nullptr && base->index >= writing.base->index &&
      reach_of(history, *base).index >= writing.stored.index) {
    return;
  }
  count_damage();
  log_.error("files are missing in the archive; a new copy of the db follows",
             {{"chain", chain_folder(writing.chain)}});
  writer_.base_lost(writing.chain.id);
  survey_ns_ = clock_.monotonic_ns() + kHandOverNs;
}

void Keeper::join(const Survey& survey, const Writing& writing) {
  Status outcome;
  for (const Chain& chain : survey.catalog) {
    const auto own = survey.own->chains.find(chain.id);
    if (own == survey.own->chains.end()) continue;
    const Status joined = merge_logs(store_, chain, {.limit = own->second}, joined_);
    // A chain of another key stays as it is.
    if (joined || joined.error().code == Errc::kUnsupported) continue;
    if (is_listing_outdated(store_, joined.error())) continue;
    outcome = joined;
    if (!is_unreadable(joined.error())) break;
  }
  note("failed to join files of the archive", outcome);
  if (outcome || !is_unreadable(outcome.error())) return;
  if (std::exchange(damaged_, outcome.error().path) == outcome.error().path) return;
  // The states after that file can be restored only from a new base.
  count_damage();
  writer_.base_lost(writing.chain.id);
}

// Removes the files that the last call of join() has made superfluous. Readers that had listed them
// before have had the time in between.
Status Keeper::remove_joined(const std::vector<Chain>& catalog) {
  for (const JoinedFile& file : std::exchange(joined_, {})) {
    if (!has_log_file(catalog, file.name)) continue;
    for (const std::string& part : file.parts) TRY(store_.remove(part));
  }
  return {};
}

// Takes the expired log files out of the survey's catalog, too: a file that is joined from them
// would outlast its chain.
Status Keeper::remove_old(Survey& survey) {
  const std::optional<Keep> longest = dependencies_.longest_retention(options_.keep);
  if (!longest) return {};
  Keep keep = *longest;
  keep.now_ms = now_ms();
  std::vector<HistoryPtr> others = survey.foreign;
  others.insert(others.end(), survey.unproven.begin(), survey.unproven.end());
  const std::vector<std::string> names =
      expired_objects(survey.catalog, *survey.own, others, keep, survey.unnoted);
  const std::set<std::string_view> expired(names.begin(), names.end());
  for (Chain& chain : survey.catalog)
    std::erase_if(chain.logs, [&](const LogFile& file) { return expired.contains(file.name); });
  TRY(remove_expired(names, keep));
  return store_.remove_unfinished(
      cluster_folder(options_.cluster),
      std::min(last_stored_ms(*survey.own), keep.now_ms) - kMaxPutTime.count());
}

// The log line comes first, so that no crash or failure hides a removal.
Status Keeper::remove_expired(const std::vector<std::string>& names, const Keep& keep) {
  if (names.empty()) return {};
  const std::int64_t copies = std::ranges::count_if(
      names, [](const std::string& name) { return name.find(kBaseDescription) != name.npos; });
  const std::chrono::milliseconds age(std::min(keep.age_ms, INT64_MAX / kWorkNsPerMs));
  log_.info("removing expired files from the archive",
            {{"files", names.size()},
             {"full-copies", copies},
             {"archive-keep", base::format_duration(age)},
             {"archive-keep-bases", keep.bases}});
  for (const std::string& name : names) TRY(store_.remove(name));
  return {};
}

// Where a base does not pass, the next one shows whether the archive is good from there on.
bool Keeper::check_next(History& history) {
  const Base* const next = checks_.next(history);
  if (next == nullptr) return false;
  Base& base = *std::ranges::find(history.bases, next->folder, &Base::folder);
  const Check check{.store = store_,
                    .files = files_,
                    .chain = history,
                    .base = base,
                    .db_path = options_.check_path,
                    .progress = [&](auto, auto) { return dependencies_.may_continue(); },
                    .has_free_space = dependencies_.has_free_space,
                    .is_unusable = [&](const Base& one) { return checks_.is_unusable(one); }};
  const auto hash = check_copy(check);
  if (!hash && is_damage(store_, hash.error())) {
    report_damage(base, hash.error());
    checks_.finish(base);
    // Another member may have the key that this one lacks.
    base.is_damaged = hash.error().code != Errc::kUnsupported;
    if (base.is_damaged) note("the archive could not be checked", mark_damaged(store_, base));
    return true;
  }
  Status log = hash ? check_log_before(check) : fail(hash.error());
  // The check of the next base could not begin with this base, and may have left out that log.
  if (log && checks_.is_unusable(base)) log = check_log_to_next_base(check);
  const bool is_log_damaged = hash && !log && is_damage(store_, log.error());
  if (is_log_damaged) report_damage(base, log.error());
  Status noted = is_log_damaged ? Status() : log;
  if (noted && *hash) noted = mark_checked(store_, base, **hash);
  note("the archive could not be checked", noted ? noted : fail_at(base.folder, noted.error()));
  if (!noted) {
    checks_.postpone(history, base, hash ? CheckQueue::Step::kLog : CheckQueue::Step::kCopy);
    return noted.error().code != Errc::kStopped;
  }
  checks_.finish(base);
  base.is_checked = hash->has_value();
  if (!base.is_checked || is_log_damaged) return true;
  log_.info("archive checked by restoring", {{"folder", base.folder}, {"revision", base.revision}});
  base.stored_ms = last_stored_ms(history);  // Retention must see only the storage's clock.
  metrics_.checked_time.set(static_cast<double>(now_ms()) / 1e3);
  return true;
}

void Keeper::count_damage() {
  metrics_.damaged.add();
  metrics_.damaged_time.set(static_cast<double>(now_ms()) / 1e3);
}

// An object of another key or of a newer format is not damaged. If the members have different keys,
// etcdpp_archive_shared raises the alert.
void Keeper::report_damage(const Base& base, const Error& error) {
  metrics_.failures.add();
  if (error.code != Errc::kUnsupported) count_damage();
  log_.error("archive check failed", {{"folder", base.folder}, base::LogField(error)});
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
