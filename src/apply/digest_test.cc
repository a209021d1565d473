#include "apply/digest.h"

#include <gtest/gtest.h>

#include <cstdint>
#include <set>
#include <string>
#include <vector>

#include "apply/testing/encode.h"
#include "apply/testing/replica.h"
#include "base/wire.h"

namespace etcd::apply {
namespace {

using testing::Replica;

struct DigestedRequest {
  RequestKind kind;
  std::string bytes;
};
using DigestedRequests = std::vector<DigestedRequest>;

DigestedRequest digested_put(std::string_view key, std::string_view value, std::int64_t lease = 0) {
  PutRequest put;
  put.key = key;
  put.value = value;
  put.lease = LeaseId(lease);
  return {RequestKind::kPut, testing::encode(put)};
}

DigestedRequest digested_grant(std::int64_t id, std::int64_t ttl_s) {
  return {RequestKind::kLeaseGrant, encode_lease_grant({ttl_s, LeaseId(id)})};
}

// Most requests about users and roles have only strings, in the fields from 1 on.
DigestedRequest with_strings(RequestKind kind, const std::vector<std::string>& strings) {
  DigestedRequest request{kind, {}};
  base::WireWriter writer(request.bytes);
  for (std::uint32_t i = 0; i < strings.size(); ++i) writer.bytes_if(i + 1, strings[i]);
  return request;
}

// A restart must give the digest that the entries gave.
std::uint64_t digest_after(const DigestedRequests& requests,
                           const Options& options = testing::test_options()) {
  Replica replica(options);
  for (const auto& [kind, bytes] : requests) EXPECT_TRUE(replica.request(kind, bytes));
  const std::uint64_t digest = digest_of(replica.machine());
  replica.settle();
  replica.restart();
  EXPECT_EQ(digest_of(replica.machine()), digest);
  return digest;
}

TEST(Digest, ShowsEachDifferenceOfKeysAndLeases) {
  const DigestedRequest compaction{RequestKind::kCompaction, encode_compaction({.revision = 2})};
  const std::vector<DigestedRequests> histories = {
      {},
      {digested_put("a", "1")},
      {digested_put("a", "2")},
      {digested_put("b", "1")},
      {digested_put("a", "1"), compaction},
      {digested_put("a", "1"), digested_put("b", "2")},
      {digested_put("b", "2"), digested_put("a", "1")},
      {digested_put("a", "1"), with_strings(RequestKind::kDeleteRange, {"a"})},
      {digested_grant(1, 100)},
      {digested_grant(2, 100)},
      {digested_grant(1, 101)},
      {digested_grant(1, 100), digested_put("a", "1")},
      {digested_grant(1, 100), digested_put("a", "1", 1)}};
  std::set<std::uint64_t> digests;
  for (const DigestedRequests& history : histories) digests.insert(digest_after(history));
  EXPECT_EQ(digests.size(), histories.size());
}

TEST(Digest, ShowsEachDifferenceOfUsersAndRoles) {
  const auto permit = [](const std::string& key) {
    return with_strings(RequestKind::kAuthRoleGrantPermission,
                        {"root", auth::encode(auth::Permission{.key = key, .range_end = {}})});
  };
  const DigestedRequests steps = {with_strings(RequestKind::kAuthUserAdd, {"root"}),
                                  with_strings(RequestKind::kAuthRoleAdd, {"root"}),
                                  permit("a"),
                                  permit("b"),
                                  with_strings(RequestKind::kAuthUserGrantRole, {"root", "root"}),
                                  with_strings(RequestKind::kAuthEnable, {})};
  DigestedRequests history;
  std::set<std::uint64_t> digests = {digest_after({})};
  for (const DigestedRequest& step : steps) {
    history.push_back(step);
    EXPECT_TRUE(digests.insert(digest_after(history)).second) << history.size();
  }
  history.back() = with_strings(RequestKind::kAuthRoleDelete, {"root"});
  history.push_back(with_strings(RequestKind::kAuthUserDelete, {"root"}));
  EXPECT_EQ(digest_after(history), digest_after({})) << "the auth revision does not count";
}

TEST(Digest, IgnoresTheSettingsOfAMember) {
  LeaseCheckpointRequest checkpoint;
  checkpoint.checkpoints.push_back({.id = LeaseId(2), .remaining_ttl_s = 30});
  const DigestedRequests history = {
      digested_grant(1, 1),
      digested_grant(2, 100),
      {RequestKind::kLeaseCheckpoint, encode_lease_checkpoint(checkpoint)}};
  Options other = testing::test_options();
  other.member = MemberId(2);
  other.lease.min_ttl_s = 75;
  other.persist_checkpoints = true;
  EXPECT_EQ(digest_after(history, other), digest_after(history));
}

TEST(Digest, IgnoresAQuotaThatOnlyOneMemberExceeds) {
  Options small = testing::test_options();
  small.quota_bytes = 1;
  Replica full(small);
  const DigestedRequest put = digested_put("a", "1");
  EXPECT_FALSE(full.request(put.kind, put.bytes));
  EXPECT_EQ(digest_of(full.machine()), digest_after({put}));
}

// If this fails, members of two releases would fence each other: raise kDigestVersion.
TEST(Digest, KeepsItsValueWithinAVersion) {
  EXPECT_EQ(kDigestVersion, 1U);
  EXPECT_EQ(
      digest_after(
          {digested_grant(1, 100), digested_put("a", "1", 1),
           with_strings(RequestKind::kAuthUserAdd, {"user"}),
           with_strings(RequestKind::kAuthRoleAdd, {"role"}),
           with_strings(RequestKind::kAuthUserGrantRole, {"user", "role"}),
           with_strings(RequestKind::kAuthRoleGrantPermission,
                        {"role", auth::encode(auth::Permission{.key = "a", .range_end = "b"})})}),
      15863519349860185129U);
}

}  // namespace
}  // namespace etcd::apply
