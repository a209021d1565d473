#include "bolt/commit_group.h"

#include "base/check.h"
#include "bolt/commit.h"
#include "bolt/db_state.h"

namespace etcd::bolt {

namespace {

// The two meta pages take turns. The group must not overwrite the meta page from before it, since
// a power loss can tear that write. So it needs an odd number of commits.
Status write_meta_of_group(Db& db, Db::State& state) {
  const auto commits = [&] { return db.begin_read().txid() - state.before_group->meta().txid; };
  if (commits() == 0) return {};
  if (commits() % 2 == 0) {
    TRY_ASSIGN(WriteTx tx, db.begin_write());
    SinkPlace place;
    TRY(tx.sink(db.size_bytes(), 0, place));  // It moves no page, but forces a new version.
    TRY(tx.commit());
  }
  CHECK(commits() % 2 == 1, state.path);
  if (!state.options.no_sync) TRY(state.store->file->sync_data());
  return write_meta(state, state.newest_version()->meta());
}

}  // namespace

void begin_commit_group(Db& db) {
  Db::State& state = Db::State::of(db);
  CHECK(!state.writing && !state.before_group, state.path);
  state.before_group = state.newest_version();
}

Status finish_commit_group(Db& db) {
  Db::State& state = Db::State::of(db);
  CHECK(!state.writing && state.before_group, state.path);
  if (state.broken) return fail(*state.broken);
  Status written = write_meta_of_group(db, state);
  if (!written) state.broken = written.error();
  state.before_group.reset();
  return written;
}

}  // namespace etcd::bolt
