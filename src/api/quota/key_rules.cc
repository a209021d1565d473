#include "api/quota/key_rules.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "base/quota_keys.h"
#include "text/format.h"

namespace etcd::api {

namespace {

std::optional<mvcc::KeyRange> quota_keys_in(const apply::DeleteRangeRequest& erase) {
  using Kind = mvcc::KeyRange::Kind;
  const auto range = mvcc::KeyRange::of(erase.key, erase.range_end);
  if (range.kind == Kind::kSingle)
    return base::is_quota_key(range.begin) ? std::optional(range) : std::nullopt;
  const mvcc::KeyRange within{
      std::max(range.begin, base::kQuotaKeys),
      range.kind == Kind::kFrom ? base::kQuotaKeysEnd : std::min(range.end, base::kQuotaKeysEnd),
      Kind::kInterval};
  return within.begin < within.end ? std::optional(within) : std::nullopt;
}

}  // namespace

bool may_change_quota_keys(const KeyWrites& writes) {
  return std::ranges::any_of(writes.puts, base::is_quota_key, &apply::PutRequest::key) ||
         std::ranges::any_of(writes.deletes,
                             [](const auto& erase) { return quota_keys_in(erase).has_value(); });
}

Status check_quota_keys(const KeyWrites& writes, const auth::Who& who, const auth::View& users,
                        const mvcc::ReadView& view) {
  const auto count = [&](const mvcc::KeyRange& range) {
    return view.index().count(range, view.revision());
  };
  for (const apply::DeleteRangeRequest& erase : writes.deletes) {
    if (const auto range = quota_keys_in(erase); range && count(*range) > 0)
      TRY(users.check_admin(who));
  }
  std::int64_t quotas = count(mvcc::KeyRange::of(base::kQuotaKeys, base::kQuotaKeysEnd));
  for (const apply::PutRequest& put : writes.puts) {
    if (!base::is_quota_key(put.key)) continue;
    TRY(users.check_admin(who));
    if (put.lease != LeaseId(0)) {
      return fail(Errc::kLeaseProvided,
                  text::format("etcdserver: keys below {} take no lease", base::kQuotaKeys));
    }
    const bool is_new = count(mvcc::KeyRange::of(put.key, {})) == 0;
    if (is_new && std::cmp_greater(++quotas, base::kMaxQuotas)) {
      return fail(Errc::kNoSpaceQuota,
                  text::format("etcdserver: a cluster has at most {} quotas", base::kMaxQuotas));
    }
  }
  return {};
}

}  // namespace etcd::api
