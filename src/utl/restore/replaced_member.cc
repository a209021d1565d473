#include "utl/restore/replaced_member.h"

#include <algorithm>
#include <optional>
#include <string>

#include "archive/member_db.h"
#include "archive/past.h"
#include "archive/succession.h"
#include "bolt/read_file.h"
#include "datadir/staging.h"
#include "datadir/stored_state.h"
#include "mvcc/changes.h"

namespace etcd::utl {

namespace {

std::optional<restore::StoredChange> last_write_of(const mvcc::ReadView& view) {
  const auto change = mvcc::changes(view, view.revision(), view.revision()).next();
  if (!change) return std::nullopt;
  return restore::StoredChange{change->id, std::string(change->kv)};
}

Result<restore::DbState> state_after_log(base::FileSystem& files, const datadir::Paths& paths,
                                         const restore::DbState& stored,
                                         const wal::LogContents& log) {
  using enum datadir::StoredState::Until;
  TRY_ASSIGN(const bolt::ReadTx db, bolt::read_file(files, paths.db));
  TRY_ASSIGN(const apply::DbMeta meta, apply::read_db_meta(db));
  TRY(datadir::check_position(log, meta));
  // The database may be damaged, so it is loaded only if the WAL can add something.
  const auto is_request = [&](const raft::Entry& entry) {
    return entry.index > stored.index && !entry.data.empty();
  };
  if (!datadir::is_of_35(meta.storage_version) && std::ranges::none_of(log.entries, is_request))
    return stored;
  TRY_ASSIGN(auto state, datadir::StoredState::open(db));
  TRY(state.take_wal(log, datadir::read_v2_store(files, paths.snap, log.snapshot)));
  // The only member has acknowledged all that it has stored.
  TRY(state.replay(stored.members.size() == 1 ? kEnd : kCommitted));
  apply::StateMachine& machine = state.machine();
  return restore::DbState{.revision = machine.store().revision(),
                          .last_write = last_write_of(machine.store().state()),
                          .index = machine.applied(),
                          .auth_revision = machine.auth().revision(),
                          .members = machine.cluster_view()->members};
}

Result<ReplacedMember> read_member(base::FileSystem& files, const datadir::Paths& paths) {
  ReplacedMember member;
  TRY_ASSIGN(member.state, restore::read_db_state(files, paths.db));
  member.successor_mark = archive::load_writer_list(files, paths.member).successor_mark;
  const auto log = datadir::read_wal_from(files, paths.wal, member.state.index);
  const auto state = log ? state_after_log(files, paths, member.state, *log) : fail(log.error());
  member.state = state.value_or(member.state);
  if (!state) member.wal_failure = state.error();
  if (!log) return member;
  member.cluster = log->metadata.cluster;
  member.is_just_restored = log->last_term() <= Term(1);
  if (member.successor_mark == 0) member.successor_mark = archive::mark_of_cluster(member.cluster);
  return member;
}

// Returns false if the history's log lacks that place.
Result<bool> has_other_change(const archive::History& history, const restore::StoredChange& own,
                              archive::Store& store) {
  std::optional<bool> differs;
  const auto compare = [&](const mvcc::Change& archived, const archive::Moment&) -> Status {
    if (archived.id.revision != own.id.revision) return {};
    differs = archived.id != own.id || archived.kv != own.kv;
    return fail(Errc::kCanceled, "the change is found");
  };
  const Revision revision = own.id.revision.main;
  const Status read = archive::past_changes(
      store, history,
      {.after = {.revision = Revision(revision.value - 1)}, .last = {.revision = revision}},
      {.change = compare});
  if (!differs) TRY(read);
  return differs.value_or(false);
}

}  // namespace

bool ReplacedMember::is_older_than(const restore::DbState& backup) const {
  if (state.revision != backup.revision) return state.revision < backup.revision;
  const std::vector<MemberId> ids = backup.member_ids();
  const auto is_in_backup = [&](MemberId id) { return std::ranges::count(ids, id) > 0; };
  return state.index < backup.index && std::ranges::any_of(state.member_ids(), is_in_backup);
}

Result<bool> ReplacedMember::has_left(const archive::History& history,
                                      const std::vector<archive::HistoryPtr>& all,
                                      archive::Store& store) const {
  if (!state.last_write || history.cluster != cluster) return false;
  for (const archive::HistoryPtr& one : all) {
    if (one->cluster != cluster || archive::end_of(*one).revision < state.revision) continue;
    TRY_ASSIGN(const bool differs, has_other_change(*one, *state.last_write, store));
    if (!differs) return false;
  }
  return true;
}

Result<ReplacedMember> read_replaced_member(base::FileSystem& files, const datadir::Paths& paths) {
  TRY_ASSIGN(ReplacedMember member, read_member(files, paths));
  if (!member.is_just_restored) return member;
  for (const datadir::Paths& kept : datadir::Staging::kept_members(files, paths)) {
    auto earlier = read_member(files, kept);
    if (!earlier) break;
    if (!earlier->is_just_restored) return earlier;
  }
  return member;
}

}  // namespace etcd::utl
