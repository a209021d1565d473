#include "api/quota/table.h"

#include <algorithm>
#include <array>
#include <utility>

#include "base/big_endian.h"
#include "base/byte_size.h"
#include "base/go_text.h"
#include "base/quota_keys.h"
#include "mvcc/key_groups.h"
#include "mvcc/key_value.h"
#include "text/format.h"

namespace etcd::api {

namespace {

// Sums of limits and of written bytes must not overflow.
constexpr std::uint64_t kMaxLimitBytes = 1'000'000'000'000'000;

Result<std::int64_t> read_limit(const mvcc::ReadView& view, const mvcc::KeyState& state) {
  TRY_ASSIGN(const std::string_view record, view.read(state));
  TRY_ASSIGN(const mvcc::KeyValue kv, mvcc::decode_key_value(record));
  if (kv.lease != LeaseId(0)) return fail(Errc::kInvalid, "its key has a lease");
  if (kv.key.size() - base::kQuotaKeys.size() > base::kMaxQuotaPrefixBytes)
    return fail(Errc::kInvalid, "its prefix is too long");
  const auto bytes = base::parse_byte_size(base::trimmed(kv.value));
  if (!bytes || *bytes == 0) return fail(Errc::kInvalid, "its value is not a size above 0");
  return static_cast<std::int64_t>(std::min(*bytes, kMaxLimitBytes));
}

// Words order as their texts do, unless they are equal.
std::uint64_t word_after(std::string_view shared, std::string_view text) {
  std::array<char, sizeof(std::uint64_t)> bytes{};
  text.copy(bytes.data(), bytes.size(), shared.size());
  return base::load_big_endian(bytes.data());
}

// Each prefix of a key is also a prefix of the last quota that is not above the key.
const Quota* first_prefix_from(const Quota* last, std::string_view key) {
  while (last != nullptr && !key.starts_with(last->prefix)) last = last->outer;
  return last;
}

}  // namespace

QuotaUse QuotaUse::below(std::string_view prefix, const mvcc::ReadView& view) {
  if (base::is_quota_key(prefix)) return {};
  const mvcc::IndexView& index = view.index();
  mvcc::KeyUsage usage = mvcc::usage_of_prefix(index, prefix);
  if (base::kQuotaKeys.starts_with(prefix))
    usage = usage - mvcc::usage_of_prefix(index, base::kQuotaKeys);
  if (base::kCompactRevKey.starts_with(prefix))
    usage = usage - index.usage(mvcc::KeyRange::of(base::kCompactRevKey, {}));
  return {.bytes = usage.bytes + base::kRevisionOverheadBytes * usage.revisions,
          .newest_bytes = usage.current_bytes + base::kRevisionOverheadBytes * usage.keys};
}

// The prefix has grown by no more than the whole key space, so most writes need no search.
bool Quota::is_full(const mvcc::ReadView& view) const {
  if (view.written_bytes() < has_room_until.load(std::memory_order_relaxed)) return false;
  const std::int64_t room = limit_bytes - QuotaUse::below(prefix, view).bytes;
  if (room <= 0) return true;
  has_room_until.store(view.written_bytes() + room, std::memory_order_relaxed);
  return false;
}

QuotaTable::QuotaTable(const mvcc::ReadView& view, const QuotaTable* previous)
    : version_(view.quota_version()) {
  for (auto cursor = view.index().seek(base::kQuotaKeys, view.revision());
       cursor.valid() && base::is_quota_key(cursor.key()); cursor.next()) {
    if (!cursor.live()) continue;
    std::string prefix(
        cursor.key().substr(base::kQuotaKeys.size(), base::kMaxQuotaPrefixBytes + 1));
    if (quotas_.size() + invalid_.size() == base::kMaxQuotas) {
      invalid_.push_back({std::move(prefix), text::format("it and all later ones exceed the "
                                                          "maximum of {} quotas",
                                                          base::kMaxQuotas)});
      break;
    }
    const auto limit = read_limit(view, cursor.history().newest.state);
    if (!limit) {
      invalid_.push_back({std::move(prefix), describe(limit.error())});
      continue;
    }
    const Quota* const outer =
        first_prefix_from(quotas_.empty() ? nullptr : &quotas_.back(), prefix);
    const Quota* const before = previous != nullptr ? previous->longest_prefix_of(prefix) : nullptr;
    auto window = before != nullptr && before->prefix == prefix ? before->window
                                                                : std::make_shared<QuotaWindow>();
    quotas_.emplace_back(std::move(prefix), *limit, outer, std::move(window));
  }
  if (quotas_.empty()) return;
  shared_ = quotas_.front().prefix;
  shared_ = {shared_.begin(), std::ranges::mismatch(shared_, quotas_.back().prefix).in1};
  for (const Quota& quota : quotas_)
    by_prefix_.push_back({word_after(shared_, quota.prefix), &quota});
}

const Quota* QuotaTable::longest_prefix_of(std::string_view key) const {
  if (!key.starts_with(shared_)) return nullptr;
  const std::uint64_t word = word_after(shared_, key);
  const auto after = std::ranges::partition_point(by_prefix_, [&](const Entry& entry) {
    return entry.word != word ? entry.word < word : entry.quota->prefix <= key;
  });
  return after == by_prefix_.begin() ? nullptr : first_prefix_from(std::prev(after)->quota, key);
}

const Quota* QuotaTable::innermost(std::string_view key) const {
  return base::is_quota_key(key) || key == base::kCompactRevKey ? nullptr : longest_prefix_of(key);
}

}  // namespace etcd::api
