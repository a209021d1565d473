#include "sim/difference.h"

#include <utility>

#include "apply/request.h"
#include "apply/snapshot.h"
#include "base/wire.h"
#include "bolt/schema.h"
#include "mvcc/key_value.h"
#include "mvcc/revision_key.h"
#include "mvcc/testing/damaged_records.h"
#include "sim/proposal.h"

namespace etcd::sim {

namespace {

constexpr std::int64_t kFirstQuietLease = std::int64_t{1} << 60;
constexpr std::int64_t kQuietTtlSeconds = 86'400;

// The transaction names no index file, so the next start reads the db.
Status rewrite_record(base::FileSystem& disk, RevisionPair revision, Difference difference) {
  TRY_ASSIGN(const auto db, bolt::Db::open(disk, apply::db_path("/data/member/snap"),
                                           mvcc::testing::kDamagedDbOptions));
  TRY_ASSIGN(bolt::WriteTx tx, db->begin_write());
  TRY_ASSIGN(bolt::Bucket* const keys, tx.create_bucket_if_missing(bolt::schema::kKey));
  const mvcc::RevisionKey key(revision);
  if (difference == Difference::kSkippedEntry) {
    TRY(keys->erase(key.view()));
  } else {
    TRY_ASSIGN(const auto record, keys->get(key.view()));
    TRY_ASSIGN(mvcc::KeyValue kv, mvcc::decode_key_value(record.value()));
    kv.value = "wrong";
    TRY(keys->put(key.view(), mvcc::encode(kv)));
  }
  return tx.commit();
}

}  // namespace

QuietState propose_quiet_state(Surroundings& around, Member& member, int number) {
  QuietState state{"quiet-" + std::to_string(number), LeaseId(kFirstQuietLease + number)};
  std::string put;
  base::WireWriter writer(put);
  writer.bytes_if(1, state.key);
  writer.bytes_if(2, "value of " + state.key);
  propose(around, member, {node::RequestKind::kPut, std::move(put)}, [](const Status&) {});
  propose(
      around, member,
      {node::RequestKind::kLeaseGrant, apply::encode_lease_grant({kQuietTtlSeconds, state.lease})},
      [](const Status&) {});
  return state;
}

// A later revision must exist, or the loss of the record would take the member's revision back.
bool has_quiet_state(Member& member, const QuietState& state) {
  bool has = false;
  member.run([&](node::LocalNode& node) {
    const mvcc::ReadViewRef view = node.view();
    const auto found = view->index().find(state.key, view->revision());
    has = found && found->modified.main < view->flushed() &&
          node.machine().lessor().exists(state.lease);
  });
  return has;
}

bool make_differ(Member& member, const QuietState& state, Difference difference) {
  member.expect_difference();
  bool differs = false;
  RevisionPair revision;
  member.run([&](node::LocalNode& node) {
    revision = node.view()->index().find(state.key).value().newest.state.modified;
    bolt::WriteBatch lost;
    if (difference == Difference::kLostLease)
      differs = node.machine().lessor().revoke(state.lease, lost).has_value();
  });
  if (difference == Difference::kLostLease) return differs;
  member.stop();
  differs = rewrite_record(member.disk(), revision, difference).has_value();
  member.start();
  return differs;
}

}  // namespace etcd::sim
