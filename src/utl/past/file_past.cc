#include "utl/past/file_past.h"

#include <algorithm>
#include <utility>

#include "bolt/read_file.h"
#include "cli/output.h"
#include "cli/terminal.h"
#include "datadir/stored_state.h"
#include "restore/snapshot_copy.h"

namespace etcd::utl {

namespace {

class FilePast : public KeySource {
 public:
  FilePast(datadir::StoredState state, std::string name, std::optional<Revision> at)
      : state_(std::move(state)),
        view_(state_.machine().publish()),
        name_(std::move(name)),
        revision_(at.value_or(view_->revision())) {}

  Revision revision() const override { return revision_; }

  Status check_has(Revision at) const {
    const Revision first = std::max(view_->compact_revision(), Revision(1));
    if (first <= at && at <= view_->revision()) return {};
    return fail(at < first ? Errc::kCompacted : Errc::kInvalid,
                "revision " + std::to_string(at.value) + " is not in " + name_ +
                    "; only the revisions " + std::to_string(first.value) + " to " +
                    std::to_string(view_->revision().value) + " are");
  }

  Result<std::optional<client::KeyValue>> key_at(const std::string& key, Revision at) override {
    TRY(check_has(at));
    const auto history = view_->index().find(key);
    const auto state = history ? history->state(at) : std::nullopt;
    if (!state) return std::nullopt;
    TRY_ASSIGN(client::KeyValue kv, read_key(*state));
    return kv;
  }

  Result<std::optional<Revision>> last_deletion(const std::string& key) override {
    const auto history = view_->index().find(key);
    for (std::uint32_t i = history ? history->size() : 0; i-- > 0;) {
      const mvcc::ChangeId change = (*history)[i];
      if (change.tombstone && change.revision.main <= revision_) return change.revision.main;
    }
    return std::nullopt;
  }

 private:
  Result<std::string> add_keys(const KeySelection& selection, Revision at,
                               PastKeys& keys) override {
    for (auto cursor = view_->index().seek("", at); cursor.valid(); cursor.next()) {
      const auto state = cursor.history().state(at);
      // A restored database has a record without a key.
      if (!state || cursor.key().empty() || !selection.contains(cursor.key())) continue;
      TRY_ASSIGN(const client::KeyValue kv, read_key(*state));
      TRY(keys.put(kv));
      if (kv.lease == 0) continue;
      const auto lease = state_.machine().lessor().find(LeaseId(kv.lease), 0);
      if (lease) keys.note_lease(kv.lease, lease->ttl_s);
    }
    return "This is the state at revision " + std::to_string(at.value) + " of " + name_ + ".";
  }

  Result<client::KeyValue> read_key(const mvcc::KeyState& state) const {
    TRY_ASSIGN(const std::string_view record, view_->read(state));
    return decode_past_key(record);
  }

  const datadir::StoredState state_;
  const mvcc::ReadViewRef view_;
  const std::string name_;
  const Revision revision_;
};

Status apply_whole_wal(datadir::StoredState& state) {
  TRY(state.replay(datadir::StoredState::Until::kCommitted));
  const Revision committed = state.machine().store().revision();
  TRY(state.replay(datadir::StoredState::Until::kEnd));
  if (committed < state.machine().store().revision()) {
    cli::note("The WAL does not show whether its writes after revision " +
              std::to_string(committed.value) + " were acknowledged. To leave them out, use --at.");
  }
  return {};
}

Result<datadir::StoredState> load_stored_db(base::FileSystem& files, const std::string& path) {
  const auto db = bolt::read_file(files, path);
  if (!db && db.error().code == Errc::kLocked)
    return fail(Errc::kLocked, path + " is in use; stop its server first");
  if (!db) return fail(db.error());
  TRY(restore::check_snapshot_digest(files, path, [](auto, auto) { return Status(); }));
  return datadir::StoredState::open(*db);
}

}  // namespace

Result<std::unique_ptr<KeySource>> open_file_past(base::FileSystem& files,
                                                  const StoredFiles& stored,
                                                  std::optional<Revision> at,
                                                  std::optional<ClusterId> target) {
  TRY_ASSIGN(auto state, load_stored_db(files, stored.db));
  std::string name = stored.db;
  const Revision in_db = state.machine().store().revision();
  const bool needs_wal = !at || *at > in_db;
  if (stored.wal.empty()) {
    if (stored.lacks_wal && needs_wal) {
      cli::note(
          "Warning: the newest writes may be missing, because no WAL was found. If the WAL is on "
          "a separate disk, add --settings-from.");
    }
  } else if (const auto read = state.read_wal(files, stored.wal, base::parent_path(stored.db))) {
    TRY(apply_whole_wal(state));
    name += " and " + stored.wal;
    warn_of_other_cluster(state.log().metadata.cluster, target);
  } else if (needs_wal) {
    return fail(Errc::kInvalid,
                cli::printable("refused: the newest writes may be only in the WAL in " +
                               stored.wal + ", which cannot be used: " + describe(read.error())) +
                    ". To read the database alone, without those writes, use --at " +
                    std::to_string(in_db.value));
  }
  auto past = std::make_unique<FilePast>(std::move(state), cli::printable(name), at);
  TRY(past->check_has(past->revision()));
  return past;
}

}  // namespace etcd::utl
