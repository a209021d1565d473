#include "api/quota/prefix_quotas.h"

#include <gtest/gtest.h>

#include "api/testing/api_rig.h"
#include "api/testing/auth_world.h"
#include "base/quota_keys.h"
#include "proto/kv_service.pb.h"
#include "proto/lock.pb.h"

namespace etcd::api {
namespace {

class PrefixQuotasTest : public ::testing::Test {
 protected:
  using Fields = rpc::testing::Fields;

  PrefixQuotasTest() { rig_.node.cluster_state.members.resize(1); }

  static std::string key_for(const std::string& prefix) {
    return std::string(base::kQuotaKeys) + prefix;
  }
  static etcdserverpb::PutRequest put(const std::string& key, std::size_t bytes = 1) {
    etcdserverpb::PutRequest request;
    request.set_key(key);
    request.set_value(std::string(bytes, '1'));
    return request;
  }
  static etcdserverpb::DeleteRangeRequest erase(const std::string& key, const std::string& end) {
    etcdserverpb::DeleteRangeRequest request;
    request.set_key(key);
    request.set_range_end(end);
    return request;
  }
  std::int32_t begin_put(const std::string& key, std::size_t bytes) {
    return rig_.begin("KV/Put", put(key, bytes).SerializeAsString());
  }
  void answer(Result<base::Rope> response = base::Rope()) {
    rig_.node.answer(std::move(response));
    rig_.settle();
  }
  // Returns "proposed", or the code and the text of the refusal.
  std::string fate(const std::string& method, const google::protobuf::MessageLite& request,
                   const Fields& who = {}) {
    const std::int32_t stream = rig_.begin(method, request.SerializeAsString(), who);
    if (!rig_.node.proposed.empty()) return answer(fail(Errc::kLeaseNotFound)), "proposed";
    const auto outcome = rig_.outcome_of(stream);
    return outcome.code + " " + outcome.message;
  }

  testing::ApiRig rig_;
  mvcc::testing::StoreRig& store_ = rig_.node.store;
};

TEST_F(PrefixQuotasTest, RefusesEachWriteThatMayPutBelowAFullPrefix) {
  store_.put(key_for("k/"), "1000");
  store_.put(key_for("k/inner/"), "1MB");
  store_.put("k/a", std::string(2000, 'v'));
  const std::string refused = fate("KV/Put", put("k/inner/b"));
  EXPECT_TRUE(refused.starts_with("8 ") && refused.contains("k/") && refused.contains("1.0 kB") &&
              refused.contains("delete keys"))
      << refused;
  etcdserverpb::TxnRequest txn;
  *txn.add_failure()->mutable_request_txn()->add_success()->mutable_request_put() = put("k/b");
  EXPECT_EQ(fate("KV/Txn", txn), refused);
  v3lockpb::LockRequest lock;
  lock.set_name("k");
  lock.set_lease(7);
  EXPECT_EQ(fate("v3lockpb.Lock/Lock", lock), refused);
  EXPECT_EQ(fate("KV/Put", put("l")), "proposed");
  EXPECT_EQ(fate("KV/DeleteRange", erase("k/", "k0")), "proposed");
  store_.erase("k/a");
  EXPECT_TRUE(fate("KV/Put", put("k/b")).contains("a compaction would free 2.1 kB"));
  store_.erase(key_for("k/"));
  EXPECT_EQ(fate("KV/Put", put("k/b")), "proposed");
}

TEST_F(PrefixQuotasTest, CountsTheValuesThatAPutKeeps) {
  store_.put(key_for("k"), "3MB");
  etcdserverpb::TxnRequest txn;
  for (const char* key : {"k1", "k2"}) {
    store_.put(key, std::string(1'000'000, 'v'));
    auto& kept = *txn.add_success()->mutable_request_put() = put(key, 0);
    kept.set_ignore_value(true);
  }
  EXPECT_TRUE(fate("KV/Txn", txn).contains("this write would add 2.0 MB"));
  store_.put(key_for("k"), "5MB");
  EXPECT_EQ(fate("KV/Txn", txn), "proposed");
}

TEST_F(PrefixQuotasTest, NamesTheQuotaThatACompactionWouldNotRelieve) {
  for (const char* prefix : {"k", "k1"}) store_.put(key_for(prefix), "1000");
  for (const char* key : {"k1", "k2"}) store_.put(key, std::string(1000, 'v'));
  store_.erase("k1");
  EXPECT_TRUE(fate("KV/Put", put("k1")).contains("delete keys"));
}

TEST_F(PrefixQuotasTest, LetsWritesWaitForTheWindowAndJudgesThemThen) {
  store_.put(key_for("k"), "10000");
  begin_put("k1", 500);
  begin_put("k2", 500);
  const std::int32_t last = begin_put("k3", 500);
  EXPECT_EQ(rig_.node.proposed.size(), 1U);
  answer();
  ASSERT_EQ(rig_.node.proposed.size(), 1U);
  store_.put("k2", std::string(10'000, 'v'));
  answer();
  EXPECT_TRUE(rig_.node.proposed.empty());
  EXPECT_EQ(rig_.outcome_of(last).code, "8");
}

TEST_F(PrefixQuotasTest, JudgesAWaitingWriteByTheNewestQuotas) {
  store_.put(key_for("k"), "10000");
  store_.put("k1", "v");
  begin_put("k0", 900);
  const std::int32_t waiting = begin_put("k1", 900);
  store_.put(key_for("k1"), "1");
  answer();
  EXPECT_EQ(rig_.outcome_of(waiting).code, "8");
}

TEST_F(PrefixQuotasTest, CountsAWriteThatTimedOutUntilTheMemberHasCaughtUp) {
  store_.put(key_for("k"), "10000");
  begin_put("k1", 900);
  begin_put("k2", 900);
  answer(fail(Errc::kTimeout));
  EXPECT_TRUE(rig_.node.proposed.empty());
  ASSERT_EQ(rig_.node.barriers.size(), 1U);
  std::exchange(rig_.node.barriers, {}).front()({});
  rig_.settle();
  ASSERT_EQ(rig_.node.proposed.size(), 1U);
  answer();
}

TEST_F(PrefixQuotasTest, LetsOnlyRootChangeQuotas) {
  using testing::AuthWorld;
  const AuthWorld users(rig_);
  const Fields root = AuthWorld::as("root");
  const Fields keeper = AuthWorld::as("keeper");
  const std::string denied = "7 etcdserver: permission denied";
  const auto everything = erase(std::string(1, '\0'), std::string(1, '\0'));
  EXPECT_EQ(fate("KV/DeleteRange", everything, keeper), "proposed");
  EXPECT_EQ(fate("KV/Put", put(key_for("l")), keeper), denied);
  store_.put(key_for("l"), "1");
  store_.put("l", "v");
  etcdserverpb::TxnRequest txn;
  *txn.add_failure()->mutable_request_delete_range() = erase("/", "0");
  v3lockpb::UnlockRequest unlock;
  unlock.set_key(key_for("l"));
  EXPECT_EQ(fate("KV/DeleteRange", everything, keeper), denied);
  EXPECT_EQ(fate("KV/Txn", txn, keeper), denied);
  EXPECT_TRUE(fate("v3lockpb.Lock/Unlock", unlock, keeper).ends_with("permission denied"));
  EXPECT_EQ(fate("KV/Put", put("l"), keeper), denied);  // It may not learn of the quota.
  EXPECT_EQ(fate("KV/DeleteRange", everything, root), "proposed");
  auto leased = put(key_for("m"));
  leased.set_lease(7);
  EXPECT_TRUE(fate("KV/Put", leased, root).ends_with("take no lease"));
}

TEST_F(PrefixQuotasTest, CatchesUpBeforeAUserDeletesAllKeys) {
  const testing::AuthWorld users(rig_);
  rig_.node.linearizable = false;
  const std::int32_t stream = rig_.begin("KV/DeleteRange", erase("/", "0").SerializeAsString(),
                                         testing::AuthWorld::as("keeper"));
  store_.put(key_for("k"), "1");
  ASSERT_EQ(rig_.node.barriers.size(), 1U);
  std::exchange(rig_.node.barriers, {}).front()({});
  rig_.settle();
  EXPECT_EQ(rig_.outcome_of(stream).code, "7");
}

TEST_F(PrefixQuotasTest, LimitsTheNumberOfQuotas) {
  for (std::size_t i = 0; i < base::kMaxQuotas; ++i) store_.put(key_for(std::to_string(i)), "1");
  EXPECT_EQ(fate("KV/Put", put(key_for("7"))), "proposed");
  EXPECT_TRUE(fate("KV/Put", put(key_for("new"))).contains("at most 4000 quotas"));
}

}  // namespace
}  // namespace etcd::api
