#include "archive/past.h"

#include <algorithm>
#include <map>
#include <utility>

#include "archive/fetched_log.h"
#include "bolt/read_file.h"
#include "bolt/schema.h"
#include "mvcc/key_value.h"
#include "mvcc/revision_key.h"

namespace etcd::archive {

namespace {

using VisitChange = std::function<Status(const mvcc::Change& change, const Moment& moment)>;

// Gives each change the first moment that has its revision.
class ChangeTimes {
 public:
  explicit ChangeTimes(const std::vector<Moment>& moments) : moments_(moments) {}
  Moment moment_of(Revision revision) {
    while (next_ + 1 < moments_.size() && moments_[next_].revision < revision) ++next_;
    return moments_.empty() ? Moment() : moments_[next_];
  }

 private:
  const std::vector<Moment>& moments_;
  std::size_t next_ = 0;
};

VisitDelta each_change(const VisitChange& visit) {
  return [&visit](const Delta& delta) -> Status {
    ChangeTimes times(delta.moments);
    for (const mvcc::Change& change : delta.changes)
      TRY(visit(change, times.moment_of(change.id.revision.main)));
    return {};
  };
}

Status read_changes(Store& store, const LogFile& file, const VisitChange& visit) {
  TRY_ASSIGN(FetchedLog log, fetch_log(store, file));
  return log.for_each(each_change(visit));
}

// The log from the base to the moment.
std::vector<const LogFile*> logs_of(const Source& source) {
  if (source.base->revision >= source.goal.revision) return {};
  std::vector<const LogFile*> logs = logs_from(*source.history, source.base->index);
  const auto last = std::ranges::find_if(
      logs, [&](const LogFile* file) { return file->revision >= source.goal.revision; });
  if (last != logs.end()) logs.erase(last + 1, logs.end());
  return logs;
}

Status read_base(const PastState& state, const VisitChange& visit, bool is_quick = false) {
  const Base& base = *state.source.base;
  const Status read = [&]() -> Status {
    TRY(rebuild({.store = state.store,
                 .files = state.files,
                 .chain = *state.source.history,
                 .base = base,
                 .goal = {.index = base.index, .revision = base.revision},
                 .is_quick = is_quick},
                state.db_path, state.progress));
    TRY_ASSIGN(const bolt::ReadTx db, bolt::read_file(state.files, state.db_path));
    return db.for_each(bolt::schema::kKey,
                       [&](std::string_view key, std::string_view value) -> Status {
                         TRY_ASSIGN(const mvcc::ChangeId id, mvcc::parse_revision_key(key));
                         return visit({.id = id, .kv = value}, {});
                       });
  }();
  const Status removed = state.files.remove(state.db_path);
  return read ? removed : read;
}

// Visits changes once, in their order: log files may overlap.
class InOrder {
 public:
  InOrder(Revision after, Revision last, const VisitChange& visit)
      : done_{.main = after, .sub = INT64_MAX}, last_(last), visit_(visit) {}
  Status operator()(const mvcc::Change& change, const Moment& moment) {
    if (change.id.revision <= done_ || change.id.revision.main > last_) return {};
    done_ = change.id.revision;
    return visit_(change, moment);
  }

 private:
  RevisionPair done_;
  const Revision last_;
  const VisitChange& visit_;
};

}  // namespace

Result<std::optional<std::string>> past_key(const PastState& state, std::string_view key) {
  std::optional<mvcc::ChangeId> newest;
  std::string found;
  const VisitChange look = [&](const mvcc::Change& change, const Moment&) -> Status {
    const bool is_too_new = change.id.revision.main > state.source.goal.revision;
    if (is_too_new || (newest && change.id < *newest)) return {};
    TRY_ASSIGN(const mvcc::KeyValue kv, mvcc::decode_key_value(change.kv));
    if (kv.key != key) return {};
    newest = change.id;
    found = change.kv;
    return {};
  };
  const std::vector<const LogFile*> logs = logs_of(state.source);
  for (auto file = logs.rbegin(); file != logs.rend() && !newest; ++file)
    TRY(search_log(state.store, **file, each_change(look), key));
  if (!newest) TRY(read_base(state, look, true));
  if (!newest || newest->tombstone) return std::nullopt;
  return found;
}

Result<std::vector<std::string>> past_keys(const PastState& state,
                                           const std::function<bool(std::string_view)>& wanted,
                                           const KeepsEarlier& keeps_earlier) {
  std::map<std::string, std::string, std::less<>> by_key;
  const VisitChange apply = [&](const mvcc::Change& change, const Moment&) -> Status {
    TRY_ASSIGN(const mvcc::KeyValue kv, mvcc::decode_key_value(change.kv));
    if (kv.key.empty() || !wanted(kv.key)) return {};  // restored dbs have a record without a key
    const auto known = by_key.find(kv.key);
    if (change.id.tombstone) {
      if (known != by_key.end()) by_key.erase(known);
    } else if (known == by_key.end()) {
      by_key.emplace(kv.key, change.kv);
    } else if (!keeps_earlier ||
               !keeps_earlier(mvcc::decode_key_value(known->second)->value, kv.value)) {
      known->second = change.kv;
    }
    return {};
  };
  InOrder in_order({}, state.source.goal.revision, apply);
  TRY(read_base(state, std::ref(in_order)));
  for (const LogFile* file : logs_of(state.source)) {
    if (state.progress) TRY(state.progress(0, 0));
    TRY(read_changes(state.store, *file, std::ref(in_order)));
  }

  std::vector<std::string> keys;
  for (auto& [key, kv] : by_key) keys.push_back(std::move(kv));
  std::ranges::stable_sort(
      keys, {}, [](const std::string& kv) { return mvcc::decode_key_value(kv)->create_revision; });
  return keys;
}

Status past_changes(Store& store, const History& history, const ChangeRange& range,
                    const ChangeVisitor& visitor) {
  const VisitChange within = [&](const mvcc::Change& change, const Moment& moment) -> Status {
    const Revision revision = change.id.revision.main;
    const std::int64_t earliest_ms = moment.has_exact_time() ? moment.time_ms : moment.since_ms;
    if (range.after.includes({.revision = revision, .time_ms = moment.time_ms}) ||
        !range.last.includes({.revision = revision, .time_ms = earliest_ms})) {
      return {};
    }
    return visitor.change(change, moment);
  };
  InOrder in_order({}, Goal().revision, within);
  bool is_after_last = false;
  for (const LogFile* file : all_logs_from(history, LogIndex())) {
    // A clock may have been set back, so a later file may be in the range again.
    const bool was_after_last = std::exchange(is_after_last, !range.last.includes(file->end()));
    if (range.after.includes(file->end()) || (was_after_last && is_after_last)) continue;
    const Status read = read_changes(store, *file, std::ref(in_order));
    if (!read) TRY(is_unreadable(read.error()) ? visitor.unreadable(read.error()) : read);
  }
  return {};
}

}  // namespace etcd::archive
