// Examples and limits. api/calls/canonical_encoding_test.cc compares random requests with
// libprotobuf.
#include "apply/canonical.h"

#include <gtest/gtest.h>

#include <string>

#include "apply/testing/encode.h"
#include "apply/testing/replica.h"
#include "base/wire.h"

namespace etcd::apply {
namespace {

using namespace std::string_literals;

std::string length_field(std::uint32_t number, const std::string& bytes) {
  std::string field;
  base::WireWriter(field).bytes(number, bytes);
  return field;
}

void expect_rewritten(RequestKind kind, const std::string& request, const std::string& canonical) {
  EXPECT_FALSE(is_canonical(kind, request));
  EXPECT_EQ(to_canonical(kind, request).value(), canonical);
  EXPECT_TRUE(is_canonical(kind, canonical));
}

TEST(Canonical, DropsAnEmptyRangeEndAtEveryDepth) {
  const std::string key = length_field(1, "foo");
  expect_rewritten(RequestKind::kDeleteRange, key + length_field(2, ""), key);
  expect_rewritten(RequestKind::kDeleteRange, key + length_field(2, "z") + length_field(2, ""),
                   key);
  const auto txn = [&](const std::string& range_end, const std::string& compare_end) {
    const std::string inner = length_field(1, length_field(3, "foo") + compare_end) +
                              length_field(2, length_field(1, key + range_end)) +
                              length_field(3, length_field(3, key + range_end));
    return inner + length_field(3, length_field(4, inner));
  };
  expect_rewritten(RequestKind::kTxn, txn(length_field(2, ""), length_field(64, "")), txn("", ""));
}

TEST(Canonical, KeepsDefaultValuesWhosePresenceCounts) {
  EXPECT_TRUE(is_canonical(RequestKind::kTxn, length_field(1, "\x20\x00"s)));  // version = 0
  EXPECT_TRUE(is_canonical(RequestKind::kTxn, length_field(1, length_field(7, ""))));
  EXPECT_TRUE(is_canonical(RequestKind::kTxn, length_field(2, length_field(4, ""))));
  EXPECT_TRUE(is_canonical(RequestKind::kAuthUserAdd, length_field(3, "")));
}

// Go reads ten bytes of any varint; libprotobuf only five of a tag or a length.
TEST(Canonical, ShortensTagsAndLengthsOfTenBytes) {
  const std::string padding = std::string(8, '\x80') + '\0';
  expect_rewritten(RequestKind::kPut, "\x8a" + padding + "\x81" + padding + "k",
                   length_field(1, "k"));
}

TEST(Canonical, RefusesMalformedPieces) {
  const std::string put = length_field(2, length_field(1, "k"));
  for (const std::string& operation :
       {length_field(1, "\x08") + put,                       // a truncated Range that is replaced
        length_field(2, "\x0a\x01") + length_field(2, "k"),  // a Put cut within its key
        put + "\x80", put + "\x0c"}) {
    EXPECT_FALSE(is_canonical(RequestKind::kTxn, length_field(2, operation)));
    EXPECT_FALSE(to_canonical(RequestKind::kTxn, length_field(2, operation)));
  }
}

TEST(Canonical, RewritesDeepNestingWithoutRecursion) {
  std::string request = "\x78\x01";  // an unknown field
  std::string canonical;
  for (int depth = 0; depth < 20'000; ++depth) {
    request = length_field(2, length_field(4, request));
    canonical = length_field(2, length_field(4, canonical));
  }
  EXPECT_FALSE(is_canonical(RequestKind::kTxn, request));
  EXPECT_TRUE(to_canonical(RequestKind::kTxn, request).value() == canonical);
  EXPECT_TRUE(is_canonical(RequestKind::kTxn, canonical));
}

TEST(Canonical, RefusesNestingBeyondTheGivenDepth) {
  const std::string request = length_field(2, length_field(4, length_field(1, "")));
  EXPECT_TRUE(to_canonical(RequestKind::kTxn, request, 4));
  EXPECT_FALSE(to_canonical(RequestKind::kTxn, request, 3));
}

TEST(Canonical, KeepsLongLengthsAroundAReplacedMessage) {
  const std::string put = length_field(2, length_field(1, std::string(200, 'k')));
  const std::string nested = length_field(4, length_field(2, put));
  expect_rewritten(
      RequestKind::kTxn,
      length_field(2, put) + length_field(2, nested + put) + length_field(3, put + nested),
      length_field(2, put) + length_field(2, put) + length_field(3, nested));
}

TEST(Canonical, LeavesTheMembersOwnRequestsAlone) {
  EXPECT_TRUE(is_canonical(RequestKind::kClusterVersionSet, encode_cluster_version_set("3.7.0")));
  EXPECT_TRUE(is_canonical(RequestKind::kDowngradeInfoSet, encode_downgrade_info_set(true, "3.6")));
  EXPECT_TRUE(is_canonical(RequestKind::kClusterMemberAttrSet,
                           encode_cluster_member_attr_set(MemberId(7), "m", {"http://a", ""})));
  EXPECT_TRUE(is_canonical(RequestKind::kAuthenticate,
                           auth::encode(auth::AuthenticateRequest{"user", "", "token"})));
}

// Earlier releases proposed a client's bytes as they came, and their logs are still replayed.
TEST(Canonical, IsNotRequiredOfEntriesInTheLog) {
  testing::Replica replica;
  for (const char* key : {"foo", "goo"}) {
    ASSERT_TRUE(replica.request(RequestKind::kPut, length_field(1, key) + "\x10\x01\x78\x01"));
  }
  ASSERT_TRUE(
      replica.request(RequestKind::kDeleteRange, length_field(1, "foo") + length_field(2, "")));
  ASSERT_TRUE(replica.request(RequestKind::kDeleteRange, length_field(1, "goo")));
  EXPECT_EQ(replica.machine().store().revision(), Revision(5)) << "goo was left to delete";
}

}  // namespace
}  // namespace etcd::apply
