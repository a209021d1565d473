#include "proxy/key_prefix.h"

#include <algorithm>
#include <optional>
#include <span>

#include "base/wire.h"
#include "client/messages.h"

namespace etcd::proxy {

namespace {

enum class Kind : std::uint8_t {
  kKey,
  kOptionalKey,
  kKeyOfLease,  // It may belong to any namespace, because all namespaces share the leases.
  kRangeEnd,
  kMessage,
};

struct KeyField {
  std::uint32_t number;
  Kind kind;
  const MessageShape* message = nullptr;
};

}  // namespace

struct MessageShape {
  std::span<const KeyField> fields;

  const KeyField* find(std::uint32_t number) const {
    const auto found = std::ranges::find(fields, number, &KeyField::number);
    return found == fields.end() ? nullptr : &*found;
  }
  const KeyField* find(Kind kind) const {
    const auto found = std::ranges::find(fields, kind, &KeyField::kind);
    return found == fields.end() ? nullptr : &*found;
  }
};

namespace {

constexpr int kMaxDepth = 100;

// These are the shapes of requests.
constexpr KeyField kKeyAndEndFields[] = {{1, Kind::kKey}, {2, Kind::kRangeEnd}};
constexpr MessageShape kKeyAndEnd{kKeyAndEndFields};
constexpr KeyField kPutFields[] = {{1, Kind::kKey}};
constexpr MessageShape kPut{kPutFields};
constexpr KeyField kCompareFields[] = {{3, Kind::kKey}, {64, Kind::kRangeEnd}};
constexpr MessageShape kCompare{kCompareFields};
extern const MessageShape kTxn;
const KeyField kRequestOpFields[] = {{1, Kind::kMessage, &kKeyAndEnd},
                                     {2, Kind::kMessage, &kPut},
                                     {3, Kind::kMessage, &kKeyAndEnd},
                                     {4, Kind::kMessage, &kTxn}};
const MessageShape kRequestOp{kRequestOpFields};
const KeyField kTxnFields[] = {{1, Kind::kMessage, &kCompare},
                               {2, Kind::kMessage, &kRequestOp},
                               {3, Kind::kMessage, &kRequestOp}};
const MessageShape kTxn{kTxnFields};
constexpr KeyField kWatchCreateFields[] = {{1, Kind::kOptionalKey}, {2, Kind::kRangeEnd}};
constexpr MessageShape kWatchCreate{kWatchCreateFields};
constexpr KeyField kWatchFields[] = {{1, Kind::kMessage, &kWatchCreate}};
constexpr MessageShape kWatch{kWatchFields};

// These are the shapes of responses.
constexpr KeyField kKeyValueFields[] = {{1, Kind::kKey}};
constexpr MessageShape kKeyValue{kKeyValueFields};
constexpr KeyField kSecondFields[] = {{2, Kind::kMessage, &kKeyValue}};
constexpr MessageShape kKeyValuesInField2{kSecondFields};  // Range and Put use it.
constexpr KeyField kStreamedFields[] = {{1, Kind::kMessage, &kKeyValuesInField2}};
constexpr MessageShape kStreamedRange{kStreamedFields};
constexpr KeyField kThirdFields[] = {{3, Kind::kMessage, &kKeyValue}};
constexpr MessageShape kKeyValuesInField3{kThirdFields};  // DeleteRange uses it.
extern const MessageShape kTxnResponse;
const KeyField kResponseOpFields[] = {{1, Kind::kMessage, &kKeyValuesInField2},
                                      {2, Kind::kMessage, &kKeyValuesInField2},
                                      {3, Kind::kMessage, &kKeyValuesInField3},
                                      {4, Kind::kMessage, &kTxnResponse}};
const MessageShape kResponseOp{kResponseOpFields};
const KeyField kTxnResponseFields[] = {{3, Kind::kMessage, &kResponseOp}};
const MessageShape kTxnResponse{kTxnResponseFields};
constexpr KeyField kEventFields[] = {{2, Kind::kMessage, &kKeyValue},
                                     {3, Kind::kMessage, &kKeyValue}};
constexpr MessageShape kEvent{kEventFields};
constexpr KeyField kWatchResponseFields[] = {{11, Kind::kMessage, &kEvent}};
constexpr MessageShape kWatchResponse{kWatchResponseFields};
constexpr KeyField kTimeToLiveFields[] = {{5, Kind::kKeyOfLease}};
constexpr MessageShape kTimeToLive{kTimeToLiveFields};

void copy(const base::WireField& field, base::WireWriter& out) {
  if (field.type == base::WireType::kBytes) out.bytes(field.number, field.bytes);
  if (field.type == base::WireType::kVarint) out.varint(field.number, field.varint);
}

// If a field occurs more than once, its last value counts.
bool ends_empty(std::string_view message, std::uint32_t number) {
  bool is_empty = false;
  base::WireReader reader(message);
  while (const auto field = reader.next()) {
    if (field->number == number && field->type == base::WireType::kBytes)
      is_empty = field->bytes.empty();
  }
  return is_empty;
}

// Appends the changed message to `bytes`. `change` returns the new value of each key and range end,
// even of an optional key that the message omits. If it returns nothing, the field is dropped.
template <typename Change>
Status rewrite(std::string_view message, const MessageShape& shape, const Change& change,
               std::string& bytes, int depth = 0) {
  if (depth > kMaxDepth) return fail(Errc::kInvalid, "transactions are nested too deep");
  base::WireWriter out(bytes);
  const auto write_changed = [&](const KeyField& field, std::string_view value) {
    const std::optional<std::string> changed = change(field.kind, value);
    if (changed) out.bytes(field.number, *changed);
  };
  base::WireReader reader(message);
  const KeyField* omitted = shape.find(Kind::kOptionalKey);
  // etcd 3.6.17 takes a range end that is present but empty for "all keys from here on".
  const KeyField* const end = shape.find(Kind::kRangeEnd);
  const bool has_empty_end = end != nullptr && ends_empty(message, end->number);
  while (const auto field = reader.next()) {
    const KeyField* const keys =
        field->type == base::WireType::kBytes ? shape.find(field->number) : nullptr;
    if (keys == nullptr) {
      copy(*field, out);
    } else if (keys->kind == Kind::kMessage) {
      // The new length mostly takes as many bytes as the old one, and then nothing is moved.
      out.bytes_header(field->number, field->bytes.size());
      const std::size_t start = bytes.size();
      TRY(rewrite(field->bytes, *keys->message, change, bytes, depth + 1));
      std::string length;
      base::put_varint(length, bytes.size() - start);
      const std::size_t old_bytes = base::varint_size(field->bytes.size());
      bytes.replace(start - old_bytes, old_bytes, length);
    } else if (keys != end || !has_empty_end) {
      if (keys == omitted) omitted = nullptr;
      write_changed(*keys, field->bytes);
    }
  }
  if (reader.failed()) return fail(Errc::kInvalid, "malformed message");
  if (omitted != nullptr) write_changed(*omitted, {});
  return {};
}

template <typename Change>
Result<std::string> rewritten(std::string_view message, const MessageShape& shape,
                              const Change& change) {
  std::string bytes;
  bytes.reserve(message.size() + message.size() / 8 + 64);
  TRY(rewrite(message, shape, change, bytes));
  return bytes;
}

// Fails if a required key is missing.
Status check_keys(std::string_view message, const MessageShape& shape, int depth = 0) {
  if (depth > kMaxDepth) return fail(Errc::kInvalid, "transactions are nested too deep");
  const KeyField* const needed = shape.find(Kind::kKey);
  bool has_key = needed == nullptr;
  base::WireReader reader(message);
  while (const auto field = reader.next()) {
    const KeyField* const keys = shape.find(field->number);
    if (keys == nullptr || field->type != base::WireType::kBytes) continue;
    if (keys == needed) has_key = !field->bytes.empty();
    if (keys->kind == Kind::kMessage) TRY(check_keys(field->bytes, *keys->message, depth + 1));
  }
  if (!has_key) return fail(Errc::kEmptyKey);
  return {};
}

}  // namespace

MethodShape shape_of(std::string_view path) {
  if (path == "/etcdserverpb.KV/Range") return {&kKeyAndEnd, &kKeyValuesInField2};
  if (path == "/etcdserverpb.KV/RangeStream") return {&kKeyAndEnd, &kStreamedRange};
  if (path == "/etcdserverpb.KV/Put") return {&kPut, &kKeyValuesInField2};
  if (path == "/etcdserverpb.KV/DeleteRange") return {&kKeyAndEnd, &kKeyValuesInField3};
  if (path == "/etcdserverpb.KV/Txn") return {&kTxn, &kTxnResponse};
  if (path == "/etcdserverpb.Watch/Watch") return {&kWatch, &kWatchResponse};
  if (path == "/etcdserverpb.Lease/LeaseTimeToLive") return {nullptr, &kTimeToLive};
  return {};
}

KeyPrefix::KeyPrefix(std::string prefix)
    : prefix_(std::move(prefix)), end_(client::end_of_prefix(prefix_)) {}

Result<std::string> KeyPrefix::add_to(std::string_view request, const MessageShape* shape,
                                      std::size_t max_key_bytes) const {
  if (prefix_.empty() || shape == nullptr) return std::string(request);
  TRY(check_keys(request, *shape));
  std::size_t key_bytes = 0;
  auto bytes = rewritten(request, *shape, [&](Kind kind, std::string_view value) {
    const bool is_to_the_end = kind == Kind::kRangeEnd && value == client::kToTheEnd;
    key_bytes += is_to_the_end ? end_.size() : prefix_.size() + value.size();
    if (key_bytes > max_key_bytes) return std::optional<std::string>();
    return std::optional(is_to_the_end ? end_ : prefix_ + std::string(value));
  });
  if (!bytes || key_bytes <= max_key_bytes) return bytes;
  return fail(Errc::kRequestTooLarge, "trying to send message larger than max (" +
                                          std::to_string(key_bytes) + " vs. " +
                                          std::to_string(max_key_bytes) + ")");
}

Result<std::string> KeyPrefix::strip_from(std::string_view response,
                                          const MessageShape* shape) const {
  if (prefix_.empty() || shape == nullptr) return std::string(response);
  return rewritten(response, *shape, [&](Kind kind, std::string_view value) {
    if (value.starts_with(prefix_)) return std::optional(std::string(value.substr(prefix_.size())));
    return kind == Kind::kKeyOfLease ? std::nullopt : std::optional(std::string(value));
  });
}

}  // namespace etcd::proxy
