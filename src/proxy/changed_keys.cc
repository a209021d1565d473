#include "proxy/changed_keys.h"

#include <cstdint>
#include <optional>

#include "base/wire_fields.h"

namespace etcd::proxy {

namespace {

struct RangeFields {
  std::uint32_t key = 0;
  std::uint32_t range_end = 0;
};
constexpr RangeFields kRangeOfPut{.key = 1};
constexpr RangeFields kRangeOfDeletion{.key = 1, .range_end = 2};
constexpr RangeFields kRangeOfCompare{.key = 3, .range_end = 64};

// A member rejects a malformed message, so its keys do not matter.
mvcc::KeyRange range_in(std::string_view message, const RangeFields& fields) {
  std::string_view key;
  std::string_view range_end;
  (void)base::read_message("request", message, [&](const base::WireField& field) {
    if (field.number == fields.key) base::set(key, field);
    if (field.number == fields.range_end) base::set(range_end, field);
  });
  return mvcc::KeyRange::of(key, range_end);
}

// Returns the request of a RequestOp, unless it has several, or one in pieces, or none.
std::optional<base::WireField> only_request(std::string_view operation) {
  base::WireReader reader(operation);
  const std::optional<base::WireField> request = reader.next();
  if (!request || request->type != base::WireType::kBytes || reader.next()) return std::nullopt;
  return request;
}

}  // namespace

ChangedKeys keys_of_put(std::string_view request) {
  return {.ranges = {range_in(request, kRangeOfPut)}};
}

ChangedKeys keys_of_deletion(std::string_view request) {
  return {.ranges = {range_in(request, kRangeOfDeletion)}};
}

ChangedKeys keys_of_txn(std::string_view request) {
  enum TxnField : std::uint8_t { kCompareField = 1, kFailureField = 3 };
  enum OperationField : std::uint8_t { kPutField = 2, kDeletionField = 3, kTxnField = 4 };
  constexpr std::size_t kMaxNesting = 1000;
  ChangedKeys keys{.is_read_only = true};
  const auto add = [&](std::string_view message, const RangeFields& fields) {
    keys.is_any_key = keys.ranges.size() == ChangedKeys::kMaxRanges;
    if (!keys.is_any_key) keys.ranges.push_back(range_in(message, fields));
  };
  for (std::vector open = {base::WireReader(request)}; !open.empty();) {
    const std::optional<base::WireField> field = open.back().next();
    if (open.back().failed() || open.size() > kMaxNesting) return {.is_any_key = true};
    if (!field) open.pop_back();
    if (!field || field->type != base::WireType::kBytes || field->number > kFailureField) continue;
    if (field->number == kCompareField) {
      add(field->bytes, kRangeOfCompare);
      continue;
    }
    const std::optional<base::WireField> operation = only_request(field->bytes);
    if (!operation) return {.is_any_key = true};
    if (operation->number == kTxnField) open.emplace_back(operation->bytes);
    if (operation->number != kPutField && operation->number != kDeletionField) continue;
    keys.is_read_only = false;
    add(operation->bytes, operation->number == kPutField ? kRangeOfPut : kRangeOfDeletion);
  }
  if (keys.is_any_key) keys.ranges = {};
  return keys;
}

}  // namespace etcd::proxy
