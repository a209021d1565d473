#include "lease/lessor.h"

#include <algorithm>
#include <limits>
#include <utility>

#include "base/big_endian.h"
#include "base/check.h"
#include "base/plant.h"
#include "base/rng.h"
#include "base/wire.h"
#include "bolt/schema.h"

namespace etcd::lease {

namespace {

constexpr std::int64_t kSecondNs = 1'000'000'000;
constexpr std::int64_t kNever = std::numeric_limits<std::int64_t>::max();

// a + b, stopping at the largest number: 9e9 seconds are close to it.
std::int64_t saturated_add(std::int64_t a, std::int64_t b) {
  std::int64_t sum = 0;
  return __builtin_add_overflow(a, b, &sum) ? kNever : sum;
}

std::int64_t seconds_to_ns(std::int64_t seconds) {
  return std::min(seconds, kMaxTtlSeconds) * kSecondNs;
}

std::string stored_key(LeaseId id) {
  return base::big_endian(static_cast<std::uint64_t>(id.value));
}

// This is the min_ttl_s of a member with the longest --election-timeout, 50 s.
constexpr std::int64_t kMaxMinTtlSeconds = 75;

std::uint64_t digest_share(LeaseId id, std::int64_t ttl_s) {
  const std::uint64_t mixed_id = base::Rng(static_cast<std::uint64_t>(id.value)).next();
  return base::Rng(mixed_id + static_cast<std::uint64_t>(std::max(ttl_s, kMaxMinTtlSeconds)))
      .next();
}

// Entries of revoked leases that may be in the queue of expiries beside as many as there are leases.
constexpr std::size_t kRevokedExpiries = 1000;

// Buckets of a table, or keys of a lease, in one part: copying them takes a fraction of a millisecond.
constexpr std::size_t kPartSize = 4096;

// From the last bucket to the first. A table that has grown since is walked anew.
template <typename Item, typename Table, typename Make>
Part<Item> part_of(const Table& table, const PartPlace& from, Make&& make) {
  const std::size_t size = table.bucket_count();
  Part<Item> part;
  part.is_first = from.size != size;
  std::size_t bucket = part.is_first ? size : from.left;
  const std::size_t end = bucket - std::min(bucket, kPartSize);
  while (bucket > end) {
    --bucket;
    for (auto at = table.begin(bucket); at != table.end(bucket); ++at) part.items.push_back(make(*at));
  }
  part.next = {.size = size, .left = bucket};
  return part;
}

}  // namespace

Status Lessor::load(std::string_view key, std::string_view value) {
  if (key.size() != base::kBigEndianBytes) return fail(Errc::kCorrupt, "lease bucket: a key is not 8 bytes long");
  const LeaseId id(static_cast<std::int64_t>(base::load_big_endian(key.data())));
  LeaseId stored_id;
  Lease lease;
  base::WireReader reader(value);
  while (const auto field = reader.next()) {
    if (field->type != base::WireType::kVarint) continue;
    if (field->number == 1) stored_id = LeaseId(field->as_int64());
    if (field->number == 2) lease.ttl_s = field->as_int64();
    if (field->number == 3) lease.remaining_ttl_s = field->as_int64();
  }
  if (reader.failed() || stored_id != id || id == LeaseId(0))
    return fail(Errc::kCorrupt, "lease bucket: a record is no lease");
  lease.ttl_s = std::clamp(lease.ttl_s, options_.min_ttl_s, kMaxTtlSeconds);
  digest_ += digest_share(id, lease.ttl_s);
  leases_.insert_or_assign(id, std::move(lease));
  return {};
}

Result<std::int64_t> Lessor::grant(LeaseId id, std::int64_t ttl_s, std::int64_t now_ns, bolt::WriteBatch& changes) {
  if (id == LeaseId(0)) return fail(Errc::kLeaseNotFound);
  if (ttl_s > kMaxTtlSeconds) return fail(Errc::kLeaseTtlTooLarge);
  const auto [place, made] = leases_.try_emplace(id);
  if (!made) return fail(Errc::kLeaseExists);
  Lease& lease = place->second;
  lease.ttl_s = std::max(ttl_s, options_.min_ttl_s);
  digest_ += digest_share(id, lease.ttl_s);
  store(id, lease, changes);
  options_.metrics.granted.add();
  options_.metrics.ttl_s.observe(static_cast<double>(lease.ttl_s));
  if (is_primary() || PLANTED(new_leaders_trust_old_clocks)) start_clock(id, lease, 0, now_ns);
  return lease.ttl_s;
}

Status Lessor::revoke(LeaseId id, bolt::WriteBatch& changes) {
  const auto found = leases_.find(id);
  if (found == leases_.end()) return fail(Errc::kLeaseNotFound);
  CHECK(found->second.keys.empty(), id, found->second.keys.size());
  options_.metrics.revoked.add();
  if (is_primary() && found->second.reported) {
    --expiring_;
    options_.metrics.expired.add();
  }
  digest_ -= digest_share(id, found->second.ttl_s);
  leases_.erase(found);
  drop_revoked_expiries();
  changes.erase(bolt::schema::kLease, stored_key(id));
  return {};
}

// A revoked lease's entry would stay until it is due, perhaps for years.
void Lessor::drop_revoked_expiries() {
  if (expiries_.size() <= 2 * leases_.size() + kRevokedExpiries) return;
  expiries_.clear();
  for (const auto& [id, lease] : leases_) {
    if (!lease.reported) expiries_.push({.due_ns = lease.queued_ns, .id = id});
  }
}

void Lessor::checkpoint(const Checkpoint& checkpoint, const CheckpointOptions& options, bolt::WriteBatch& changes) {
  const auto found = leases_.find(checkpoint.id);
  if (found == leases_.end()) return;
  Lease& lease = found->second;
  lease.remaining_ttl_s = checkpoint.remaining_ttl_s;
  lease.checkpoint_under_way = false;
  if (lease.remaining_ttl_s == 0) lease.clearing = false;
  if (options.persist) store(checkpoint.id, lease, changes);
  if (is_primary()) schedule_checkpoint(checkpoint.id, lease, options.now_ns);
}

bool Lessor::attach(std::string_view key, LeaseId id) {
  const auto place = keys_.find(key);
  if (place != keys_.end() && place->second.lease == id) return true;
  const auto lease = id == LeaseId(0) ? leases_.end() : leases_.find(id);
  if (place != keys_.end()) leave(*place);
  if (lease == leases_.end()) {
    if (place != keys_.end()) keys_.erase(place);
    return id == LeaseId(0);
  }
  Keys::value_type& entry = place != keys_.end() ? *place : *keys_.emplace(std::string(key), KeyEntry{}).first;
  entry.second = {.lease = id, .place = lease->second.keys.size()};
  lease->second.keys.push_back(&entry);
  if (lease->second.sorted_keys) lease->second.sorted_keys->insert(entry.first);
  return true;
}

// Takes the key off its lease's list: the last of the list moves to its place.
void Lessor::leave(Keys::value_type& key) {
  Lease& lease = leases_.at(key.second.lease);
  if (lease.sorted_keys) lease.sorted_keys->erase(key.first);
  auto& keys = lease.keys;
  Keys::value_type* last = keys.back();
  keys[key.second.place] = last;
  last->second.place = key.second.place;
  keys.pop_back();
}

std::vector<std::string_view> Lessor::keys_of(LeaseId id) const {
  std::vector<std::string_view> keys;
  for_each_key(id, [&keys](std::string_view key) { keys.push_back(key); });
  std::sort(keys.begin(), keys.end());
  return keys;
}

std::optional<std::string_view> Lessor::first_key_from(LeaseId id, std::string_view from) const {
  constexpr std::size_t kMaxUnsortedKeys = 16;
  const auto found = leases_.find(id);
  if (found == leases_.end()) return std::nullopt;
  const Lease& lease = found->second;
  std::optional<std::string_view> first;
  if (lease.keys.size() <= kMaxUnsortedKeys) {
    for_each_key(id, [&](std::string_view key) {
      if (key >= from && (!first || key < *first)) first = key;
    });
    return first;
  }
  if (!lease.sorted_keys) {
    const std::vector<std::string_view> keys = keys_of(id);
    lease.sorted_keys = std::make_unique<std::set<std::string_view>>(keys.begin(), keys.end());
  }
  const auto at = lease.sorted_keys->lower_bound(from);
  if (at != lease.sorted_keys->end()) first = *at;
  return first;
}

LeaseInfo Lessor::info(LeaseId id, const Lease& lease, std::int64_t now_ns) const {
  return {.id = id,
          .ttl_s = lease.ttl_s,
          .remaining_ttl_s = lease.remaining_ttl_s,
          .left_ns = is_primary() ? lease.expiry_ns - now_ns : kNever,
          .key_count = lease.keys.size()};
}

Result<LeaseInfo> Lessor::find(LeaseId id, std::int64_t now_ns) const {
  const auto found = leases_.find(id);
  if (found == leases_.end()) return fail(Errc::kLeaseNotFound);
  return info(id, found->second, now_ns);
}

Part<LeaseEnd> Lessor::list(const PartPlace& from) const {
  return part_of<LeaseEnd>(leases_, from, [this](const auto& one) { return LeaseEnd{is_primary() ? one.second.expiry_ns : kNever, one.first}; });
}

// Those of one lease from the last to the first: what takes the place of a key that leaves comes from behind, where it was met already.
Part<std::string> Lessor::keys(std::optional<LeaseId> id, const PartPlace& from) const {
  if (!id) return part_of<std::string>(keys_, from, [](const auto& one) { return one.first; });
  Part<std::string> part;
  const auto found = leases_.find(*id);
  if (found == leases_.end()) return part;
  const std::vector<Keys::value_type*>& keys = found->second.keys;
  part.is_first = from.size == 0;
  std::size_t left = part.is_first ? keys.size() : std::min(from.left, keys.size());
  const std::size_t end = left - std::min(left, kPartSize);
  while (left > end) part.items.push_back(keys[--left]->first);
  part.next = {.size = 1, .left = left};
  return part;
}

void Lessor::promote(const Promotion& promotion) {
  CHECK(promotion.term != Term(0));
  demote();
  primary_term_ = promotion.term;
  for (auto& [id, lease] : leases_) {
    const std::int64_t old_expiry_ns = lease.expiry_ns;
    start_clock(id, lease, promotion.extend_ns, promotion.now_ns);
    if (PLANTED(new_leaders_trust_old_clocks) && old_expiry_ns != 0) expiries_.push({.due_ns = lease.queued_ns = lease.expiry_ns = old_expiry_ns, .id = id});
  }
}

void Lessor::demote() {
  primary_term_ = Term(0);
  expiring_ = 0;
  expiries_.clear();
  reports_.clear();
  checkpoints_.clear();
}

void Lessor::start_clock(LeaseId id, Lease& lease, std::int64_t extend_ns, std::int64_t now_ns) {
  lease.expiry_ns = saturated_add(now_ns, saturated_add(extend_ns, seconds_to_ns(effective_ttl_s(lease))));
  lease.queued_ns = lease.expiry_ns;
  lease.reported = false;
  lease.checkpoint_under_way = lease.clearing = false;
  lease.checkpoint_due_ns = 0;
  expiries_.push({.due_ns = lease.expiry_ns, .id = id});
  schedule_checkpoint(id, lease, now_ns);
}

Renewal Lessor::renew(LeaseId id, std::int64_t now_ns) {
  if (!is_primary()) return Renewal::kNotPrimary;
  const auto found = leases_.find(id);
  if (found == leases_.end()) return Renewal::kNotFound;
  Lease& lease = found->second;
  if (lease.expiry_ns <= now_ns && !PLANTED(renews_what_has_expired)) return Renewal::kExpired;
  // A renewal never shortens a lease. The time that promote() has added covers the renewals which
  // the former leader acknowledges until it steps down.
  const std::int64_t renewed_ns = saturated_add(now_ns, seconds_to_ns(effective_ttl_s(lease)));
  if (!PLANTED(renewals_are_forgotten)) lease.expiry_ns = std::max(lease.expiry_ns, renewed_ns);
  options_.metrics.renewed.add();
  return Renewal::kRenewed;
}

bool Lessor::renewal_needs_checkpoint(LeaseId id) const {
  const auto found = leases_.find(id);
  return found != leases_.end() && (found->second.remaining_ttl_s > 0 || found->second.checkpoint_under_way);
}

void Lessor::begin_clearing(LeaseId id) {
  if (const auto found = leases_.find(id); found != leases_.end()) found->second.clearing = true;
}

// First those that should be gone by now, whose number is bounded; then as many new ones as there is room for.
std::vector<LeaseId> Lessor::expire(std::int64_t now_ns) {
  std::vector<LeaseId> expired;
  DeadlineQueue::Entry due;
  for (std::size_t left = reports_.size(); left > 0 && reports_.pop_due(now_ns, due); --left) {
    const auto found = leases_.find(due.id);
    if (found == leases_.end() || !found->second.reported || found->second.queued_ns != due.due_ns) continue;  // revoked
    report(due.id, found->second, now_ns, expired);
  }
  while (expiring_ < options_.max_expiring && expiries_.pop_due(now_ns, due)) {
    const auto found = leases_.find(due.id);
    if (found == leases_.end() || found->second.queued_ns != due.due_ns) continue;  // revoked, or another entry stands for it
    Lease& lease = found->second;
    if (lease.expiry_ns <= now_ns) {
      ++expiring_;
      report(due.id, lease, now_ns, expired);
    } else {
      lease.queued_ns = lease.expiry_ns;
      expiries_.push({.due_ns = lease.queued_ns, .id = due.id});
    }
  }
  return expired;
}

void Lessor::report(LeaseId id, Lease& lease, std::int64_t now_ns, std::vector<LeaseId>& expired) {
  expired.push_back(id);
  lease.reported = true;
  lease.queued_ns = saturated_add(now_ns, options_.retry_ns);
  reports_.push({.due_ns = lease.queued_ns, .id = id});
}

std::int64_t Lessor::next_due_ns() const {
  const std::int64_t again = std::min(reports_.next_due_ns(), checkpoints_.next_due_ns());
  return expiring_ < options_.max_expiring ? std::min(expiries_.next_due_ns(), again) : again;
}

void Lessor::schedule_checkpoint(LeaseId id, Lease& lease, std::int64_t now_ns) {
  if (!options_.checkpoints || effective_ttl_s(lease) <= options_.checkpoint_interval_s) return;
  const std::int64_t due_ns = saturated_add(now_ns, seconds_to_ns(options_.checkpoint_interval_s));
  if (std::exchange(lease.checkpoint_due_ns, due_ns) != due_ns) checkpoints_.push({.due_ns = due_ns, .id = id});
}

std::vector<Checkpoint> Lessor::due_checkpoints(std::int64_t now_ns, std::size_t limit) {
  std::vector<Checkpoint> due;
  DeadlineQueue::Entry entry;
  while (due.size() < limit && checkpoints_.pop_due(now_ns, entry)) {
    const auto found = leases_.find(entry.id);
    if (found == leases_.end() || found->second.checkpoint_due_ns != entry.due_ns) continue;  // revoked, or another entry stands for it
    if (found->second.expiry_ns <= now_ns) continue;
    Lease& lease = found->second;
    const std::int64_t remaining_s = (lease.expiry_ns - now_ns - 1) / kSecondNs + 1;
    if (remaining_s < lease.ttl_s && !lease.clearing) {
      due.push_back(
          {.id = entry.id, .remaining_ttl_s = remaining_s});  // the next is scheduled when this one is applied
      lease.checkpoint_under_way = true;
    } else {
      schedule_checkpoint(entry.id, lease, now_ns);
    }
  }
  return due;
}

void Lessor::store(LeaseId id, const Lease& lease, bolt::WriteBatch& changes) const {
  std::string value;
  base::WireWriter writer(value);
  writer.int64_if(1, id.value);
  writer.int64_if(2, lease.ttl_s);
  writer.int64_if(3, lease.remaining_ttl_s);
  changes.put(bolt::schema::kLease, stored_key(id), std::move(value));
}

}  // namespace etcd::lease
