#include "archive/checker.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "archive/base_description.h"
#include "archive/db_hash.h"
#include "archive/listing.h"
#include "bolt/db.h"
#include "mvcc/store.h"

namespace etcd::archive {

namespace {

Status open_as_a_server(base::FileSystem& files, const std::string& db_path) {
  TRY_ASSIGN(const auto db, bolt::Db::open_existing(files, db_path, {}));
  mvcc::ViewPublisher publisher;
  TRY_ASSIGN(const auto store, mvcc::Store::open(publisher, db->begin_read(), {}));
  return {};
}

tl::unexpected<Error> no_free_space() {
  return fail(Errc::kNoSpace, "there is not enough free space to restore a copy of the db");
}

// Restores `goal` from the base `from`, and lets `examine` look at the file.
template <typename Examine>
Result<Rebuilt> restore_for_check(const Check& check, const Base& from, const Goal& goal,
                                  Examine examine) {
  TRY_ASSIGN(const BaseDescription description, fetch_description(check.store, check.base));
  if (!check.has_free_space(description.bytes)) return no_free_space();
  const Progress progress = [&](std::uint64_t done, std::uint64_t total) -> Status {
    if (!check.has_free_space(0)) return no_free_space();
    return check.progress(done, total);
  };
  // HashKV covers all history after its compact revision.
  const bool is_hashed = description.hash && goal.index == check.base.index;
  const Revision keeps_from = is_hashed ? description.hash->compact_revision : goal.revision;
  (void)check.files.remove(check.db_path);
  auto rebuilt = rebuild({.store = check.store,
                          .files = check.files,
                          .chain = check.chain,
                          .base = from,
                          .goal = goal,
                          .pruning = Pruning::kChecked,
                          .keeps_from = keeps_from},
                         check.db_path, progress);
  const Status examined = rebuilt ? examine(description, progress) : Status();
  (void)check.files.remove(check.db_path);
  TRY(examined);
  return rebuilt;
}

Result<std::optional<std::uint32_t>> restore_and_compare(const Check& check, const Base& from) {
  std::optional<std::uint32_t> hash;
  const auto compare = [&](const BaseDescription& description, const Progress& progress) -> Status {
    if (!description.hash) return {};
    hash = description.hash->hash;
    return check_hash(check.files, check.db_path, description.revision, *description.hash,
                      progress);
  };
  TRY(restore_for_check(check, from, {check.base.index, check.base.revision}, compare));
  return hash;
}

}  // namespace

const Base* next_unchecked(const Chain& chain, const std::set<std::string>& left_out) {
  const Base* next = nullptr;
  for (auto base = chain.bases.rbegin(); base != chain.bases.rend(); ++base) {
    if (!base->is_complete || base->is_damaged || base->lock != Lock::kNone) continue;
    if (base->is_checked) break;
    if (!left_out.contains(base->folder)) next = &*base;
  }
  return next;
}

Result<std::optional<std::uint32_t>> check_copy(const Check& check) {
  return restore_and_compare(check, check.base);
}

Status check_log_before(const Check& check) {
  const Base* const before = newest_base(check.chain, [&](const Base& one) {
    return one.index < check.base.index && !one.is_damaged && one.lock == Lock::kNone &&
           !check.is_unusable(one);
  });
  if (before == nullptr || reach_of(check.chain, *before).index < check.base.index) return {};
  TRY(restore_and_compare(check, *before));
  return {};
}

Status check_log_to_next_base(const Check& check) {
  const auto next = std::ranges::find_if(check.chain.bases, [&](const Base& later) {
    return later.index > check.base.index && later.is_checked && later.lock == Lock::kNone;
  });
  if (next == check.chain.bases.end()) return {};
  return check_log_before({.store = check.store,
                           .files = check.files,
                           .chain = check.chain,
                           .base = *next,
                           .db_path = check.db_path,
                           .progress = check.progress,
                           .has_free_space = check.has_free_space});
}

Result<Rebuilt> check_log_after(const Check& check) {
  const Reach end = reach_of(check.chain, check.base);
  return restore_for_check(check, check.base, {end.index, end.revision},
                           [&](const BaseDescription&, const Progress&) {
                             return open_as_a_server(check.files, check.db_path);
                           });
}

// Retention removes the oldest bases, and the log up to the first base that stays.
Result<bool> has_expired(Store& store, const History& history, const Error& error) {
  if (error.code != Errc::kNotExist) return false;
  TRY_ASSIGN(const std::vector<Chain> catalog, list_for_server(store, history.cluster));
  const Chain* const last = find_chain(catalog, history.id);
  if (last == nullptr) return false;
  const History present = merge_chains(catalog, *last);
  const Base* const first = first_base(present);
  if (first == nullptr) return false;
  const auto is_expired_base = [&](const Base& base) {
    return error.path.starts_with(base.folder) &&
           std::pair(base.index, base.time_ms) < std::pair(first->index, first->time_ms);
  };
  const auto is_expired_log = [&](const LogFile& file) {
    return error.path == file.name && file.to <= first->index;
  };
  return std::ranges::any_of(history.bases, is_expired_base) ||
         std::ranges::any_of(history.logs, is_expired_log);
}

Status mark_checked(Store& store, const Base& base, std::uint32_t hash) {
  return store.put(base.folder + std::string(kBaseChecked),
                   "{\"hashKV\":" + std::to_string(hash) + "}\n");
}

Status mark_damaged(Store& store, const Base& base) {
  return store.put(base.folder + std::string(kBaseDamaged), "{}\n");
}

}  // namespace etcd::archive
