// apply/canonical.h against libprotobuf, on random encodings of every request that clients can get
// into the log. The test is here because the api may use the generated messages.
#include <google/protobuf/descriptor.h>
#include <google/protobuf/message.h>
#include <gtest/gtest.h>

#include <string>

#include "apply/canonical.h"
#include "apply/testing/decoded_form.h"
#include "base/rng.h"
#include "base/wire.h"
#include "proto/auth_service.pb.h"
#include "proto/kv_service.pb.h"
#include "proto/lease.pb.h"
#include "proto/maintenance.pb.h"

namespace etcd::api {
namespace {

using google::protobuf::Descriptor;
using google::protobuf::FieldDescriptor;

// Writes fields in any order and number, with any padding, among unknown ones.
class RandomEncoder {
 public:
  explicit RandomEncoder(std::uint64_t seed) : rng_(seed), oddness_(2 + rng_.below(30)) {}

  std::string message(const Descriptor& type, int depth) {
    std::string out;
    for (std::uint64_t left = rng_.below(depth < 6 ? 5 : 1); left > 0; --left) {
      if (type.field_count() == 0 || rng_.one_in(oddness_)) {
        out += unknown_field(type);
      } else {
        out += known_field(any_field(type), depth);
      }
    }
    return out;
  }

 private:
  using Wire = base::WireType;

  const FieldDescriptor& any_field(const Descriptor& type) {
    return *type.field(
        static_cast<int>(rng_.below(static_cast<std::uint64_t>(type.field_count()))));
  }

  static bool has_length(const FieldDescriptor& field) {
    return field.cpp_type() == FieldDescriptor::CPPTYPE_STRING ||
           field.cpp_type() == FieldDescriptor::CPPTYPE_MESSAGE;
  }

  std::string known_field(const FieldDescriptor& field, int depth) {
    if (!has_length(field)) return varint_field(field.number());
    if (field.message_type() == nullptr) return bytes_field(field.number(), text());
    return bytes_field(field.number(), message(*field.message_type(), depth + 1));
  }

  // With a number that the message lacks, or with a known number and another wire type.
  std::string unknown_field(const Descriptor& type) {
    const FieldDescriptor* known =
        type.field_count() > 0 && rng_.one_in(2) ? &any_field(type) : nullptr;
    const int number = known != nullptr ? known->number() : 65 + static_cast<int>(rng_.below(9999));
    switch (rng_.below(4)) {
      case 0: return tag(number, Wire::kFixed32) + "four";
      case 1: return tag(number, Wire::kFixed64) + "eight...";
      case 2: {
        const std::string start = tag(number, Wire::kStartGroup);
        const std::string inner = bytes_field(1, text());
        return start + inner + tag(number, Wire::kEndGroup);
      }
      default:
        const bool as_varint = known != nullptr ? has_length(*known) : rng_.one_in(2);
        return as_varint ? varint_field(number) : bytes_field(number, text());
    }
  }

  std::string varint_field(int number) {
    constexpr std::uint64_t kValues[] = {0, 1, 1, 2, 300, 1ULL << 31, 1ULL << 32, ~0ULL};
    const std::string head = tag(number, Wire::kVarint);
    return head + varint(kValues[rng_.below(std::size(kValues))], 10);
  }

  std::string bytes_field(int number, const std::string& bytes) {
    const std::string head = tag(number, Wire::kBytes);
    return head + varint(bytes.size(), 5) + bytes;
  }

  std::string text() {
    const std::size_t size = rng_.one_in(20) ? 120 + rng_.below(16) : rng_.below(3);
    std::string letters(size, static_cast<char>('a' + rng_.below(26)));
    return letters;
  }

  std::string tag(int number, Wire type) {
    return varint(static_cast<std::uint64_t>(number) << 3 | static_cast<std::uint64_t>(type), 5);
  }

  std::string varint(std::uint64_t value, std::size_t max_size) {
    std::string out;
    base::put_varint(out, value);
    const std::size_t size = rng_.one_in(oddness_) ? 1 + rng_.below(max_size) : 0;
    while (out.size() < size) {
      out.back() = static_cast<char>(out.back() | 0x80);
      out.push_back('\0');
    }
    return out;
  }

  base::Rng rng_;
  std::uint64_t oddness_;  // one in so many choices is an unusual one
};

// Returns how many of the requests were canonical as they came.
template <typename Request>
int compare_with_libprotobuf(apply::RequestKind kind, int count = 500) {
  int unchanged = 0;
  for (int seed = 1; seed <= count && !::testing::Test::HasFailure(); ++seed) {
    const std::string sent =
        RandomEncoder(static_cast<std::uint64_t>(seed)).message(*Request::descriptor(), 0);
    SCOPED_TRACE(Request::descriptor()->name() + ", seed " + std::to_string(seed));
    Request parsed;
    EXPECT_TRUE(parsed.ParseFromString(sent));
    parsed.DiscardUnknownFields();
    const std::string expected = parsed.SerializeAsString();
    EXPECT_EQ(apply::to_canonical(kind, sent).value_or("malformed"), expected);
    EXPECT_EQ(apply::is_canonical(kind, sent), sent == expected);
    EXPECT_TRUE(apply::is_canonical(kind, expected));
    // The api checks the request as it was sent; the members apply the canonical one.
    const auto checked = apply::testing::decoded_form(kind, sent);
    EXPECT_TRUE(checked.has_value());
    EXPECT_EQ(checked, apply::testing::decoded_form(kind, expected));
    unchanged += sent == expected && !sent.empty() ? 1 : 0;
  }
  return unchanged;
}

TEST(CanonicalEncoding, EqualsLibprotobufsForKeys) {
  using enum apply::RequestKind;
  EXPECT_GT(compare_with_libprotobuf<etcdserverpb::RangeRequest>(kRange, 2000), 0);
  EXPECT_GT(compare_with_libprotobuf<etcdserverpb::PutRequest>(kPut), 0);
  EXPECT_GT(compare_with_libprotobuf<etcdserverpb::DeleteRangeRequest>(kDeleteRange), 0);
  EXPECT_GT(compare_with_libprotobuf<etcdserverpb::TxnRequest>(kTxn, 2000), 0);
  EXPECT_GT(compare_with_libprotobuf<etcdserverpb::CompactionRequest>(kCompaction), 0);
}

TEST(CanonicalEncoding, EqualsLibprotobufsForLeasesAndAlarms) {
  using enum apply::RequestKind;
  compare_with_libprotobuf<etcdserverpb::LeaseGrantRequest>(kLeaseGrant);
  compare_with_libprotobuf<etcdserverpb::LeaseRevokeRequest>(kLeaseRevoke);
  compare_with_libprotobuf<etcdserverpb::LeaseCheckpointRequest>(kLeaseCheckpoint);
  compare_with_libprotobuf<etcdserverpb::AlarmRequest>(kAlarm);
}

TEST(CanonicalEncoding, EqualsLibprotobufsForUsersAndRoles) {
  using enum apply::RequestKind;
  using namespace etcdserverpb;
  compare_with_libprotobuf<AuthEnableRequest>(kAuthEnable);
  compare_with_libprotobuf<AuthDisableRequest>(kAuthDisable);
  compare_with_libprotobuf<AuthStatusRequest>(kAuthStatus);
  compare_with_libprotobuf<AuthUserAddRequest>(kAuthUserAdd);
  compare_with_libprotobuf<AuthUserDeleteRequest>(kAuthUserDelete);
  compare_with_libprotobuf<AuthUserGetRequest>(kAuthUserGet);
  compare_with_libprotobuf<AuthUserChangePasswordRequest>(kAuthUserChangePassword);
  compare_with_libprotobuf<AuthUserGrantRoleRequest>(kAuthUserGrantRole);
  compare_with_libprotobuf<AuthUserRevokeRoleRequest>(kAuthUserRevokeRole);
  compare_with_libprotobuf<AuthUserListRequest>(kAuthUserList);
  compare_with_libprotobuf<AuthRoleListRequest>(kAuthRoleList);
  compare_with_libprotobuf<AuthRoleAddRequest>(kAuthRoleAdd);
  compare_with_libprotobuf<AuthRoleDeleteRequest>(kAuthRoleDelete);
  compare_with_libprotobuf<AuthRoleGetRequest>(kAuthRoleGet);
  compare_with_libprotobuf<AuthRoleGrantPermissionRequest>(kAuthRoleGrantPermission);
  compare_with_libprotobuf<AuthRoleRevokePermissionRequest>(kAuthRoleRevokePermission);
}

}  // namespace
}  // namespace etcd::api
