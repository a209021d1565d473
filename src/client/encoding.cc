#include "client/encoding.h"

#include <concepts>
#include <type_traits>

#include "base/wire.h"
#include "client/fields.h"

namespace etcd::client {

namespace {

using base::WireField;
using base::WireType;

constexpr int kMaxDepth = 64;  // of transactions in transactions

class Encoder {
 public:
  explicit Encoder(std::string& out) : out_(out), writer_(out) {}

  template <typename T>
  requires(std::is_integral_v<T> || std::is_enum_v<T>) void operator()(std::uint32_t number,
                                                                       std::string_view, T value) {
    writer_.varint_if(number, static_cast<std::uint64_t>(static_cast<std::int64_t>(value)));
  }
  void operator()(std::uint32_t number, std::string_view, std::uint64_t value) {
    writer_.varint_if(number, value);
  }
  void operator()(std::uint32_t number, std::string_view, const std::string& text) {
    writer_.bytes_if(number, text);
  }
  void operator()(std::uint32_t number, std::string_view, const std::vector<std::string>& texts) {
    for (const std::string& text : texts) writer_.bytes(number, text);
  }
  void operator()(std::uint32_t number, std::string_view, const std::vector<std::int32_t>& values) {
    std::string packed;
    for (const std::int32_t value : values)
      base::put_varint(packed, static_cast<std::uint64_t>(value));
    writer_.bytes_if(number, packed);
  }
  template <typename T>
  void operator()(std::uint32_t number, std::string_view, const std::vector<T>& messages) {
    for (const T& message : messages) writer_.bytes(number, encode_inner(message));
  }
  template <typename T>
  void operator()(std::uint32_t number, std::string_view, const std::optional<T>& message) {
    if (message) writer_.bytes(number, encode_inner(*message));
  }
  // A message that is never optional. It is left out if all its fields are zero.
  template <typename T>
  requires std::is_class_v<T>
  void operator()(std::uint32_t number, std::string_view, const T& message) {
    writer_.bytes_if(number, encode_inner(message));
  }
  void bytes(std::uint32_t number, std::string_view name, const auto& value) {
    (*this)(number, name, value);
  }

 private:
  template <typename T>
  static std::string encode_inner(const T& message) {
    std::string out;
    each_field(message, Encoder(out));
    return out;
  }

  std::string& out_;
  base::WireWriter writer_;
};

template <typename T>
bool decode_inner(std::string_view bytes, T& message, int depth);

// Stores one received field in the member with its number.
class Setter {
 public:
  Setter(const WireField& field, int depth, bool& is_good)
      : field_(field), depth_(depth), is_good_(is_good) {}

  template <typename T>
  requires(std::is_integral_v<T> || std::is_enum_v<T>) void operator()(std::uint32_t number,
                                                                       std::string_view, T& value) {
    if (!is_here(number, WireType::kVarint)) return;
    if constexpr (std::same_as<T, bool>) {
      value = field_.as_bool();
    } else {
      value = static_cast<T>(field_.varint);
    }
  }
  void operator()(std::uint32_t number, std::string_view, std::string& text) {
    if (is_here(number, WireType::kBytes)) text = field_.bytes;
  }
  void operator()(std::uint32_t number, std::string_view, std::vector<std::string>& texts) {
    if (is_here(number, WireType::kBytes)) texts.emplace_back(field_.bytes);
  }
  void operator()(std::uint32_t number, std::string_view, std::vector<std::int32_t>& values) {
    if (is_here(number, WireType::kVarint)) values.push_back(field_.as_int32());
    if (!is_here(number, WireType::kBytes)) return;
    for (std::string_view rest = field_.bytes; !rest.empty();) {
      const auto value = base::take_varint(rest);
      if (!value) return void(is_good_ = false);
      values.push_back(static_cast<std::int32_t>(*value));
    }
  }
  template <typename T>
  void operator()(std::uint32_t number, std::string_view, std::vector<T>& messages) {
    if (is_here(number, WireType::kBytes)) take(messages.emplace_back());
  }
  template <typename T>
  void operator()(std::uint32_t number, std::string_view, std::optional<T>& message) {
    if (!is_here(number, WireType::kBytes)) return;
    if (!message) message.emplace();
    take(*message);
  }
  template <typename T>
  requires std::is_class_v<T>
  void operator()(std::uint32_t number, std::string_view, T& message) {
    if (is_here(number, WireType::kBytes)) take(message);
  }
  void bytes(std::uint32_t number, std::string_view name, auto& value) {
    (*this)(number, name, value);
  }

 private:
  bool is_here(std::uint32_t number, WireType type) const {
    return field_.number == number && field_.type == type;
  }
  template <typename T>
  void take(T& message) {
    is_good_ = is_good_ && decode_inner(field_.bytes, message, depth_ + 1);
  }

  const WireField& field_;
  int depth_;
  bool& is_good_;
};

template <typename T>
bool decode_inner(std::string_view bytes, T& message, int depth) {
  if (depth > kMaxDepth) return false;
  bool is_good = true;
  base::WireReader reader(bytes);
  while (const auto field = reader.next()) each_field(message, Setter(*field, depth, is_good));
  return is_good && !reader.failed();
}

}  // namespace

template <typename Message>
std::string encode(const Message& message) {
  std::string out;
  each_field(message, Encoder(out));
  return out;
}

template <typename Message>
bool decode(std::string_view bytes, Message& message) {
  return decode_inner(bytes, message, 0);
}

// Requests can be decoded and responses encoded, too: the servers in tests do so.
// NOLINTBEGIN(bugprone-macro-parentheses): the argument is a type
#define ETCD_MESSAGE(Message)                          \
  template std::string encode(const Message& message); \
  template bool decode(std::string_view bytes, Message& message)
// NOLINTEND(bugprone-macro-parentheses)
#define ETCD_METHOD(Name)      \
  ETCD_MESSAGE(Name##Request); \
  ETCD_MESSAGE(Name##Response)

ETCD_MESSAGE(ResponseHeader);
ETCD_METHOD(Range);
ETCD_METHOD(RangeStream);
ETCD_METHOD(Put);
ETCD_METHOD(DeleteRange);
ETCD_METHOD(Txn);
ETCD_METHOD(Compaction);
ETCD_METHOD(Watch);
ETCD_METHOD(LeaseGrant);
ETCD_METHOD(LeaseRevoke);
ETCD_METHOD(LeaseKeepAlive);
ETCD_METHOD(LeaseTimeToLive);
ETCD_METHOD(LeaseLeases);
ETCD_METHOD(MemberList);
ETCD_METHOD(MemberAdd);
ETCD_METHOD(MemberRemove);
ETCD_METHOD(MemberUpdate);
ETCD_METHOD(MemberPromote);
ETCD_METHOD(Alarm);
ETCD_METHOD(Status);
ETCD_METHOD(Defragment);
ETCD_METHOD(HashKV);
ETCD_METHOD(Snapshot);
ETCD_METHOD(MoveLeader);
ETCD_METHOD(Downgrade);
ETCD_METHOD(AuthEnable);
ETCD_METHOD(AuthDisable);
ETCD_METHOD(AuthStatus);
ETCD_METHOD(Authenticate);
ETCD_METHOD(AuthUserAdd);
ETCD_METHOD(AuthUserGet);
ETCD_METHOD(AuthUserList);
ETCD_METHOD(AuthUserDelete);
ETCD_METHOD(AuthUserChangePassword);
ETCD_METHOD(AuthUserGrantRole);
ETCD_METHOD(AuthUserRevokeRole);
ETCD_METHOD(AuthRoleAdd);
ETCD_METHOD(AuthRoleGet);
ETCD_METHOD(AuthRoleList);
ETCD_METHOD(AuthRoleDelete);
ETCD_METHOD(AuthRoleGrantPermission);
ETCD_METHOD(AuthRoleRevokePermission);

}  // namespace etcd::client
