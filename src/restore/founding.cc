#include "restore/founding.h"

#include <algorithm>
#include <memory>
#include <optional>
#include <vector>

#include "apply/bootstrap.h"
#include "apply/db_meta.h"
#include "base/big_endian.h"
#include "bolt/all_sums.h"
#include "bolt/db.h"
#include "bolt/schema.h"
#include "cluster/v2_store.h"
#include "mvcc/newest_revision.h"
#include "wal/snap_file.h"
#include "wal/wal.h"

namespace etcd::restore {

namespace {

namespace schema = bolt::schema;

constexpr Term kFirstTerm(1);
// Servers reject a db with a higher revision.
constexpr std::int64_t kMaxRevision = std::int64_t{1} << 62;

raft::ConfState conf_state_of(const cluster::Bootstrap& cluster) {
  raft::ConfState state;
  for (const cluster::Member& member : cluster.members) state.voters.push_back(member.id);
  return state;
}

// The metadata of the snapshot after the log's first entries, of which there is one for each
// member.
raft::SnapshotMetadata first_snapshot(const cluster::Bootstrap& cluster) {
  return {.conf_state = conf_state_of(cluster),
          .index = LogIndex(cluster.members.size()),
          .term = kFirstTerm};
}

Result<bolt::Bucket*> existing_bucket(bolt::WriteTx& tx, std::string_view name) {
  TRY_ASSIGN(bolt::Bucket * bucket, tx.bucket(name));
  if (bucket == nullptr)
    return fail(Errc::kInvalid, "not a database of etcd: it has no bucket " + std::string(name));
  return bucket;
}

Status clear_bucket(bolt::WriteTx& tx, std::string_view name) {
  TRY(tx.delete_bucket(name));
  TRY(tx.create_bucket_if_missing(name));
  return {};
}

Status set_index(bolt::Bucket& meta, const raft::SnapshotMetadata& snapshot) {
  TRY(meta.put(schema::kConsistentIndex, base::big_endian(snapshot.index.value)));
  TRY(meta.put(schema::kTerm, base::big_endian(snapshot.term.value)));
  return meta.put(schema::kConfState, apply::conf_state_json(snapshot.conf_state));
}

Status bump_revision(bolt::WriteTx& tx, std::int64_t newest, std::uint64_t amount,
                     base::Logger& log) {
  if (newest > kMaxRevision || amount > static_cast<std::uint64_t>(kMaxRevision - newest)) {
    return fail(Errc::kInvalid, "--bump-revision " + std::to_string(amount) +
                                    " is too large for revision " + std::to_string(newest));
  }
  const std::int64_t raised = newest + static_cast<std::int64_t>(amount);
  log.info("bumping latest revision",
           {{"latest-revision", newest}, {"bump-amount", amount}, {"new-latest-revision", raised}});
  log.info("marking revision compacted", {{"revision", raised}});
  return mvcc::bump_and_compact(tx, Revision(raised));
}

void log_members(const cluster::Bootstrap& cluster, base::Logger& log) {
  for (const cluster::Member& member : cluster.members) {
    log.info("added member", {{"cluster-id", cluster::to_hex(cluster.cluster_id)},
                              {"local-member-id", "0"},
                              {"added-peer-id", cluster::to_hex(member.id)},
                              {"added-peer-peer-urls", member.peer_urls},
                              {"added-peer-is-learner", false}});
  }
}

}  // namespace

Status found_db(base::FileSystem& files, const std::string& db_path, const DbFounding& founding) {
  TRY_ASSIGN(const auto db, bolt::Db::open_existing(files, db_path, {}));
  TRY(bolt::add_all_sums(*db));
  TRY_ASSIGN(bolt::WriteTx tx, db->begin_write());
  TRY(existing_bucket(tx, schema::kKey));
  TRY_ASSIGN(bolt::Bucket * meta, existing_bucket(tx, schema::kMeta));
  founding.log.info("Trimming membership information from the backend...");
  TRY(apply::replace_members(tx, founding.cluster.members));
  if (founding.revision_bump > 0 || founding.new_revision > Revision(0)) {
    TRY_ASSIGN(const Revision newest, mvcc::newest_revision(db->begin_read()));
    const std::int64_t raise = founding.new_revision.value - newest.value;
    if (raise > 0) TRY(clear_bucket(tx, schema::kAlarm));
    const std::uint64_t bump =
        raise > 0 ? static_cast<std::uint64_t>(raise) : founding.revision_bump;
    if (bump > 0) TRY(bump_revision(tx, newest.value, bump, founding.log));
  }
  TRY(set_index(*meta, first_snapshot(founding.cluster)));
  TRY(founding.before_commit());
  TRY(tx.commit());
  log_members(founding.cluster, founding.log);
  return {};
}

Revision bumped(Revision revision, std::uint64_t bump) {
  return Revision(std::min(revision.value, kMaxRevision - 1) +
                  static_cast<std::int64_t>(std::min<std::uint64_t>(bump, kMaxRevision)));
}

Status found_log(base::FileSystem& files, const std::string& snap_folder,
                 const std::string& wal_folder, const cluster::Bootstrap& cluster) {
  const raft::SnapshotMetadata metadata = first_snapshot(cluster);
  cluster::View view;
  view.members = cluster.members;
  TRY(wal::write_snap_file(files, snap_folder,
                           {base::SharedBytes(cluster::v2_store_json(view)), metadata}));
  const wal::Beginning beginning{
      .hard_state = {.term = kFirstTerm,
                     .vote = cluster.members.front().id,
                     .commit = metadata.index},
      .entries = raft::Entries(apply::bootstrap_entries(cluster.members))};
  TRY_ASSIGN(
      const auto log,
      wal::Wal::create(files, wal_folder, {cluster.local_id, cluster.cluster_id}, {}, beginning));
  return log->save_snapshot({metadata.index, metadata.term, metadata.conf_state});
}

}  // namespace etcd::restore
