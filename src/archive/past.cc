#include "archive/past.h"

#include <algorithm>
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

struct BaseReading {
  const VisitChange& change;
  std::function<void(std::string_view record)> lease = {};
  bool is_quick = false;
};

Status read_base(const PastState& state, const BaseReading& reading) {
  const Base& base = *state.source.base;
  const Status read = [&]() -> Status {
    TRY(rebuild({.store = state.store,
                 .files = state.files,
                 .chain = *state.source.history,
                 .base = base,
                 .goal = {.index = base.index, .revision = base.revision},
                 .is_quick = reading.is_quick},
                state.db_path, state.progress));
    TRY_ASSIGN(const bolt::ReadTx db, bolt::read_file(state.files, state.db_path));
    if (reading.lease) {
      TRY(db.for_each(bolt::schema::kLease, [&](std::string_view, std::string_view record) {
        reading.lease(record);
        return Status();
      }));
    }
    return db.for_each(bolt::schema::kKey,
                       [&](std::string_view key, std::string_view value) -> Status {
                         TRY_ASSIGN(const mvcc::ChangeId id, mvcc::parse_revision_key(key));
                         return reading.change({.id = id, .kv = value}, {});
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
  if (!newest) TRY(read_base(state, {.change = look, .is_quick = true}));
  if (!newest || newest->tombstone) return std::nullopt;
  return found;
}

Status visit_past_state(const PastState& state, const StateVisitor& visitor) {
  const VisitChange visit = [&](const mvcc::Change& change, const Moment&) {
    return visitor.change(change);
  };
  InOrder in_order({}, state.source.goal.revision, visit);
  const VisitChange once = std::ref(in_order);
  TRY(read_base(state, {.change = once, .lease = visitor.lease}));
  const VisitDelta visit_changes = each_change(once);
  for (const LogFile* file : logs_of(state.source)) {
    if (state.progress) TRY(state.progress(0, 0));
    TRY_ASSIGN(FetchedLog log, fetch_log(state.store, *file));
    TRY(log.for_each([&](const Delta& delta) {
      for (const BucketWrite& write : delta.writes) {
        if (write.bucket == bolt::schema::kLease && write.value) visitor.lease(*write.value);
      }
      return visit_changes(delta);
    }));
  }
  return {};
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
