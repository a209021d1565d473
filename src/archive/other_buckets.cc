#include "archive/other_buckets.h"

#include <algorithm>
#include <array>
#include <map>
#include <string>

#include "base/big_endian.h"
#include "base/plant.h"
#include "base/wire.h"
#include "bolt/schema.h"
#include "mvcc/key_value.h"
#include "mvcc/revision_key.h"

namespace etcd::archive {

namespace {

constexpr std::int64_t kMissingLeaseTtlS = 60;
constexpr std::array kUserBuckets = {bolt::schema::kAuth, bolt::schema::kAuthUsers,
                                     bolt::schema::kAuthRoles};

using BucketRecords = std::map<std::string, std::string>;

template <typename IsWanted>
Status apply_wanted(bolt::WriteTx& tx, const Delta& delta, const IsWanted& is_wanted) {
  for (const BucketWrite& write : delta.writes) {
    if (!is_wanted(write)) continue;
    TRY_ASSIGN(bolt::Bucket * bucket, tx.create_bucket_if_missing(write.bucket));
    if (write.value) {
      TRY(bucket->put(write.key, *write.value));
    } else {
      TRY(bucket->erase(write.key));
    }
  }
  return {};
}

Status apply_to_bucket(bolt::WriteTx& tx, const Delta& delta, std::string_view name) {
  if (delta.whole && name != bolt::schema::kMeta) {
    TRY(tx.delete_bucket(name));
    TRY(tx.create_bucket_if_missing(name));
  }
  return apply_wanted(tx, delta, [&](const BucketWrite& write) { return write.bucket == name; });
}

Result<BucketRecords> read_bucket(bolt::WriteTx& tx, std::string_view name) {
  TRY_ASSIGN(const bolt::Bucket* bucket, tx.create_bucket_if_missing(name));
  BucketRecords records;
  bolt::Cursor cursor = bucket->cursor();
  for (cursor.first(); cursor.valid(); cursor.next()) records.emplace(cursor.key(), cursor.value());
  TRY(cursor.status());
  return records;
}

// Returns whether they were the same before.
Result<bool> take_users_of_end(bolt::WriteTx& tx, const Delta& delta) {
  if (PLANTED(archive_outage_loses_users)) return true;
  bool are_same = true;
  for (const std::string_view name : kUserBuckets) {
    TRY_ASSIGN(const BucketRecords before, read_bucket(tx, name));
    TRY(apply_to_bucket(tx, delta, name));
    TRY_ASSIGN(const BucketRecords after, read_bucket(tx, name));
    are_same = are_same && before == after;
  }
  return are_same;
}

// A key whose lease were missing would never expire, so no lease is taken away. Returns whether
// both ends have the same leases.
Result<bool> add_leases_of_end(bolt::WriteTx& tx, const Delta& delta) {
  TRY_ASSIGN(const BucketRecords before, read_bucket(tx, bolt::schema::kLease));
  std::size_t kept = 0;
  bool has_new = false;
  TRY(apply_wanted(tx, delta, [&](const BucketWrite& write) {
    if (write.bucket != bolt::schema::kLease || !write.value) return false;
    const bool is_new = !before.contains(std::string(write.key));
    has_new = has_new || is_new;
    kept += is_new ? 0 : 1;
    return is_new;
  }));
  return !has_new && kept == before.size();
}

// A lease that was granted and revoked within the delta is at neither end. Returns whether there is
// none.
Result<bool> add_leases_of_keys(bolt::WriteTx& tx, Revision after) {
  TRY_ASSIGN(const bolt::Bucket* keys, tx.create_bucket_if_missing(bolt::schema::kKey));
  TRY_ASSIGN(bolt::Bucket * leases, tx.create_bucket_if_missing(bolt::schema::kLease));
  bool had_all = true;
  bolt::Cursor cursor = keys->cursor();
  const mvcc::RevisionKey first(RevisionPair{after.next(), 0});
  for (cursor.seek(first.view()); cursor.valid(); cursor.next()) {
    TRY_ASSIGN(const mvcc::KeyValue kv, mvcc::decode_key_value(cursor.value()));
    if (kv.lease == LeaseId(0)) continue;
    const std::string id = base::big_endian(static_cast<std::uint64_t>(kv.lease.value));
    TRY_ASSIGN(const auto found, leases->get(id));
    if (found) continue;
    had_all = false;
    std::string lease;  // leasepb.Lease {id 1, ttl 2}
    base::WireWriter writer(lease);
    writer.int64(1, kv.lease.value);
    writer.int64(2, kMissingLeaseTtlS);
    TRY(leases->put(id, lease));
  }
  TRY(cursor.status());
  return had_all;
}

}  // namespace

Status apply_writes(bolt::WriteTx& tx, const Delta& delta) {
  if (!delta.whole) return apply_wanted(tx, delta, [](const BucketWrite&) { return true; });
  for (const std::string_view name : bolt::schema::kAll) {
    if (name != bolt::schema::kKey) TRY(apply_to_bucket(tx, delta, name));
  }
  return {};
}

Result<bool> apply_writes_up_to(bolt::WriteTx& tx, const Delta& delta,
                                const AppliedRevisions& applied) {
  if (PLANTED(archive_cut_delta_loses_leases)) return true;
  if (!delta.whole && delta.chain != 0) {
    TRY(apply_wanted(tx, delta,
                     [&](const BucketWrite& one) { return one.revision <= applied.last; }));
    return true;
  }
  TRY_ASSIGN(const bool has_same_users, take_users_of_end(tx, delta));
  TRY_ASSIGN(const bool has_same_leases, add_leases_of_end(tx, delta));
  TRY_ASSIGN(const bool had_all_leases, add_leases_of_keys(tx, applied.after));
  // The other deltas of version 1 span 100 ms. A lease without keys does no harm for that long.
  return has_same_users && (!delta.whole || (has_same_leases && had_all_leases));
}

}  // namespace etcd::archive
