#include "utl/files/migration.h"

#include <algorithm>
#include <array>
#include <optional>
#include <vector>

#include "apply/db_meta.h"
#include "apply/snapshot.h"
#include "base/url.h"
#include "base/wire_fields.h"
#include "bolt/db.h"
#include "bolt/schema.h"
#include "cli/numbers.h"
#include "cluster/cluster.h"
#include "datadir/paths.h"
#include "utl/files/db_lock.h"
#include "wal/read_entries.h"
#include "wal/wal.h"

namespace etcd::utl {

namespace {

using cluster::Version;

constexpr Version kOldest{.major = 3, .minor = 5, .patch = 0};
constexpr Version kFirstStored{.major = 3, .minor = 6, .patch = 0};

std::string without_patch(const Version& version) {
  return std::to_string(version.major) + "." + std::to_string(version.minor);
}

tl::unexpected<Error> not_migrated(const std::string& why) {
  return fail(Errc::kUnsupported, "cannot create migration plan: " + why);
}

// The minor versions after `from` up to and including `to`, in either direction.
Result<std::vector<Version>> steps_between(Version from, const Version& to) {
  if (from.major != to.major)
    return not_migrated("changing major storage version is not supported");
  std::vector<Version> steps;
  while (from.minor != to.minor) {
    const bool is_upgrade = from.minor < to.minor;
    const Version newer{
        .major = from.major, .minor = from.minor + (is_upgrade ? 1 : 0), .patch = 0};
    if (newer < kFirstStored || newer > cluster::minor_of(cluster::kServerVersion)) {
      return not_migrated("version " + base::go_quote(cluster::to_string(newer)) +
                          " is not supported");
    }
    from.minor += is_upgrade ? 1 : -1;
    steps.push_back(from);
  }
  return steps;
}

// The oldest version whose servers can read the entry; nothing if all can. Only one kind of request
// has been added since 3.5. etcd's tests write it, and it contains the version that it needs.
std::optional<Version> needed_by(const raft::Entry& entry) {
  constexpr std::uint32_t kDowngradeVersionTest = 9900, kVersion = 1;
  if (entry.type != raft::EntryType::kNormal) return std::nullopt;
  std::optional<std::string_view> request;
  (void)base::read_message("entry", entry.data.view(), [&](const base::WireField& field) {
    if (field.number == kDowngradeVersionTest) request = field.bytes;
  });
  if (!request) return std::nullopt;
  std::string_view version;
  (void)base::read_message("entry", *request, [&](const base::WireField& field) {
    if (field.number == kVersion) base::set(version, field);
  });
  return std::max(kFirstStored, cluster::parse_version(version).value_or(kFirstStored));
}

class Migration {
 public:
  Migration(base::FileSystem& files, const MigrationOptions& options, base::Logger& log)
      : files_(files), options_(options), log_(log) {}

  Status run(bolt::Db& db) {
    const auto current = current_version(db.begin_read());
    if (!current) {
      log_.error(
          "failed to detect storage version. Please make sure you are using data dir from etcd "
          "v3.5 and older");
      return fail(current.error());
    }
    warn_of_cluster_version(db.begin_read());
    if (*current == options_.target) {
      log_.info("storage version up-to-date", {{"storage-version", without_patch(*current)}});
      return {};
    }
    TRY_ASSIGN(const std::vector<raft::Entry> entries, log_entries());
    const auto steps = check(*current, entries);
    if (current->major != options_.target.major) {
      log_.error("Changing major storage version is not supported",
                 {{"storage-version", cluster::to_string(*current)},
                  {"target-storage-version", cluster::to_string(options_.target)}});
    }
    if (!steps && !options_.force) return fail(steps.error());
    TRY(write(db));
    steps ? report(*steps) : report_force(steps.error());
    return {};
  }

 private:
  static Result<Version> current_version(const bolt::ReadTx& db) {
    TRY_ASSIGN(const apply::DbMeta meta, apply::read_db_meta(db));
    if (meta.storage_version) return *meta.storage_version;
    if (meta.term == Term(0)) return fail(Errc::kUnsupported, "missing term information");
    return kOldest;
  }

  // Only the cluster can lower it: the log has it, too.
  void warn_of_cluster_version(const bolt::ReadTx& db) const {
    const auto cluster = cluster::Cluster::load(db);
    if (!cluster || !cluster->version() || *cluster->version() <= options_.target) return;
    log_.warn("etcd " + without_patch(options_.target) +
                  " will refuse this member's data until the cluster's version is lowered, with "
                  "'etcdctl downgrade enable'",
              {{"cluster-version", without_patch(*cluster->version())}});
  }

  Result<std::vector<raft::Entry>> log_entries() const {
    const std::string folder = datadir::Paths(options_.data_folder).wal;
    const auto snapshot = wal::newest_snapshot(files_, folder);
    if (!snapshot)
      return fail(snapshot.error().code, "failed to open wal: " + describe(snapshot.error()));
    auto entries = wal::read_entries(files_, folder, *snapshot);
    if (!entries)
      return fail(entries.error().code, "failed to read wal: " + describe(entries.error()));
    return entries;
  }

  Result<std::vector<Version>> check(const Version& current,
                                     const std::vector<raft::Entry>& entries) const {
    TRY_ASSIGN(std::vector<Version> steps, steps_between(current, options_.target));
    std::optional<Version> needed;
    for (const raft::Entry& entry : entries) needed = std::max(needed, needed_by(entry));
    if (options_.target < current && needed && options_.target < *needed) {
      return fail(Errc::kUnsupported,
                  "cannot downgrade storage, WAL contains newer entries, as the target version (" +
                      cluster::to_string(options_.target) + ") is lower than the version (" +
                      cluster::to_string(*needed) + ") detected from WAL logs");
    }
    return steps;
  }

  Status write(bolt::Db& db) const {
    TRY_ASSIGN(bolt::WriteTx tx, db.begin_write());
    TRY_ASSIGN(bolt::Bucket * meta, tx.create_bucket_if_missing(bolt::schema::kMeta));
    TRY(apply::write_storage_version(*meta, options_.target));
    return tx.commit();
  }

  void report(const std::vector<Version>& steps) const {
    for (const Version& step : steps) {
      log_.info("updated storage version", {{"new-storage-version", cluster::to_string(step)}});
    }
  }

  void report_force(const Error& error) const {
    log_.info("normal migrate failed, trying with force", {base::LogField(error)});
    if (options_.target < kFirstStored) return log_.warn("forcefully cleared storage version");
    log_.warn("forcefully set storage version",
              {{"storage-version", without_patch(options_.target)}});
  }

  base::FileSystem& files_;
  const MigrationOptions& options_;
  base::Logger& log_;
};

}  // namespace

Result<Version> parse_target_version(std::string_view text) {
  const std::vector<std::string_view> parts = base::split(text, '.');
  if (parts.size() != 2) {
    return fail(Errc::kInvalid,
                "wrong target version format, expected \"X.Y\", got " + base::go_quote(text));
  }
  std::array<std::int64_t, 2> numbers{};
  for (std::size_t i = 0; i < parts.size(); ++i) {
    const auto number = cli::parse_decimal(parts[i]);
    if (!number)
      return fail(Errc::kInvalid, "failed to parse target version: " + number.error().detail);
    numbers[i] = *number;
  }
  const Version version{.major = numbers[0], .minor = numbers[1], .patch = 0};
  if (version >= kOldest) return version;
  return fail(Errc::kInvalid, "target version " + base::go_quote(without_patch(version)) +
                                  " not supported. Minimal \"3.5\"");
}

Status migrate(base::FileSystem& files, const MigrationOptions& options, base::Logger& log,
               const Progress& progress) {
  const std::string path = datadir::Paths(options.data_folder).db;
  const auto open = [&] { return bolt::Db::open_existing(files, path, {}); };
  TRY_ASSIGN(const auto db, open_once_unlocked(open, options.lock_timeout, progress));
  return Migration(files, options, log).run(*db);
}

}  // namespace etcd::utl
