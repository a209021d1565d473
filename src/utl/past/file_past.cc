#include "utl/past/file_past.h"

#include <algorithm>
#include <utility>

#include "apply/state_machine.h"
#include "bolt/read_file.h"
#include "cli/output.h"
#include "cli/terminal.h"
#include "restore/snapshot_copy.h"
#include "wal/log_contents.h"

namespace etcd::utl {

namespace {

class FilePast : public KeySource {
 public:
  FilePast(std::unique_ptr<apply::StateMachine> machine, std::string name,
           std::optional<Revision> at)
      : machine_(std::move(machine)),
        view_(machine_->publish()),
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
      const auto lease = machine_->lessor().find(LeaseId(kv.lease), 0);
      if (lease) keys.note_lease(kv.lease, lease->ttl_s);
    }
    return "This is the state at revision " + std::to_string(at.value) + " of " + name_ + ".";
  }

  Result<client::KeyValue> read_key(const mvcc::KeyState& state) const {
    TRY_ASSIGN(const std::string_view record, view_->read(state));
    return decode_past_key(record);
  }

  const std::unique_ptr<apply::StateMachine> machine_;
  const mvcc::ReadViewRef view_;
  const std::string name_;
  const Revision revision_;
};

// Reads a WAL, and checks that it continues the machine's database.
Result<wal::LogContents> read_wal_after(const apply::StateMachine& machine, base::FileSystem& files,
                                        const std::string& directory) {
  const LogIndex applied = machine.applied();
  TRY_ASSIGN(wal::LogContents log, wal::read_contents(files, directory));
  if (applied < log.begin.index) {
    TRY_ASSIGN(log, wal::read_contents(files, directory, log.begin.index.value - applied.value));
  }
  // etcd 3.4 stores no term in its database.
  const Term term = machine.applied_term();
  if (applied < log.begin.index || (term != Term() && log.term_at(applied).value_or(term) != term))
    return fail(Errc::kInvalid, "it does not continue the database");
  return log;
}

// The stored commit index lags, so each entry may have been acknowledged.
Status apply_whole_wal(apply::StateMachine& machine, const wal::LogContents& log) {
  Revision committed = machine.store().revision();
  for (const raft::Entry& entry : log.entries) {
    TRY(machine.apply(entry, {}));
    if (entry.index <= log.hard_state.commit) committed = machine.store().revision();
  }
  if (committed < machine.store().revision()) {
    cli::note("The WAL does not show whether its writes after revision " +
              std::to_string(committed.value) + " were acknowledged. To leave them out, use --at.");
  }
  return {};
}

Result<std::unique_ptr<apply::StateMachine>> load_stored_db(base::FileSystem& files,
                                                            const std::string& path) {
  const auto db = bolt::read_file(files, path);
  if (!db && db.error().code == Errc::kLocked)
    return fail(Errc::kLocked, path + " is in use; stop its server first");
  if (!db) return fail(db.error());
  TRY(restore::check_snapshot_digest(files, path, [](auto, auto) { return Status(); }));
  return apply::StateMachine::open(*db, {});
}

}  // namespace

Result<std::unique_ptr<KeySource>> open_file_past(base::FileSystem& files,
                                                  const StoredFiles& stored,
                                                  std::optional<Revision> at,
                                                  std::optional<ClusterId> target) {
  TRY_ASSIGN(auto machine, load_stored_db(files, stored.db));
  std::string name = stored.db;
  const Revision in_db = machine->store().revision();
  const bool needs_wal = !at || *at > in_db;
  if (stored.wal.empty()) {
    if (stored.lacks_wal && needs_wal) {
      cli::note(
          "Warning: the newest writes may be missing, because no WAL was found. If the WAL is on "
          "a separate disk, add --settings-from.");
    }
  } else if (const auto log = read_wal_after(*machine, files, stored.wal)) {
    TRY(apply_whole_wal(*machine, *log));
    name += " and " + stored.wal;
    warn_of_other_cluster(log->metadata.cluster, target);
  } else if (needs_wal) {
    return fail(Errc::kInvalid,
                cli::printable("refused: the newest writes may be only in the WAL in " +
                               stored.wal + ", which cannot be used: " + describe(log.error())) +
                    ". To read the database alone, without those writes, use --at " +
                    std::to_string(in_db.value));
  }
  auto past = std::make_unique<FilePast>(std::move(machine), cli::printable(name), at);
  TRY(past->check_has(past->revision()));
  return past;
}

}  // namespace etcd::utl
