#include "api/fence.h"

#include <gtest/gtest.h>

#include <string>

#include "api/testing/api_rig.h"
#include "base/testing/units.h"
#include "proto/health.pb.h"
#include "proto/kv_service.pb.h"
#include "proto/maintenance.pb.h"

namespace etcd::api {
namespace {

constexpr const char* kFencedText = "etcdserver: this member's state differs from the majority";

class FenceTest : public ::testing::Test {
 protected:
  FenceTest() { rig_.node.answer_barriers_with = Status(); }

  void fence() {
    rig_.node.integrity().report({.kind = node::Fault::Kind::kDifferentState,
                                  .finder = node::Finder::kDigest,
                                  .detail = "why"});
  }
  std::string status_errors() {
    const auto status =
        testing::parse<etcdserverpb::StatusResponse>(rig_.call("Maintenance/Status", "").response);
    return status.errors().empty() ? "" : status.errors(0);
  }
  bool is_ok(const std::string& page) { return rig_.http("GET", page).starts_with("HTTP/1.1 200"); }
  static etcdserverpb::RangeRequest local_range() {
    etcdserverpb::RangeRequest request;
    request.set_key("a");
    request.set_serializable(true);
    return request;
  }

  testing::ApiRig rig_;
};

TEST_F(FenceTest, RefusesClientsAsUnavailable) {
  fence();
  testing::expect_refused(rig_.call("KV/Range", local_range()), "14", kFencedText);
  for (const char* method :
       {"KV/Put", "KV/Txn", "KV/Compact", "KV/RangeStream", "Lease/LeaseGrant", "Lease/LeaseLeases",
        "Maintenance/Snapshot", "Cluster/MemberRemove", "Auth/UserList", "Auth/Authenticate",
        "Maintenance/Alarm", "Maintenance/MoveLeader"}) {
    SCOPED_TRACE(method);
    testing::expect_refused(rig_.call(method, ""), "14", kFencedText);
  }
  EXPECT_TRUE(rig_.node.proposed.empty());
}

TEST_F(FenceTest, StaysAliveButIsNotReady) {
  EXPECT_TRUE(is_ok("/readyz") && is_ok("/health"));
  fence();
  rig_.pass(base::kSecond);
  EXPECT_TRUE(is_ok("/livez") && is_ok("/metrics"));
  EXPECT_FALSE(is_ok("/readyz"));
  EXPECT_FALSE(is_ok("/health?serializable=true"));
  using grpc::health::v1::HealthCheckResponse;
  const auto health = rig_.call("grpc.health.v1.Health/Check", "");
  EXPECT_EQ(testing::parse<HealthCheckResponse>(health.response).status(),
            HealthCheckResponse::NOT_SERVING);
  EXPECT_EQ(rig_.call("Cluster/MemberList", "").code, "0");
  EXPECT_EQ(status_errors(), "condition:differs (why)");
}

TEST_F(FenceTest, EndsWatchesAndKeepAlives) {
  const auto watch = rig_.client().open_call("/etcdserverpb.Watch/Watch");
  const auto keep_alive = rig_.client().open_call("/etcdserverpb.Lease/LeaseKeepAlive");
  rig_.pass(base::kSecond);
  fence();
  rig_.pass(base::kSecond / 4);
  EXPECT_EQ(rig_.outcome_of(watch).code, "14");
  EXPECT_EQ(rig_.outcome_of(keep_alive).code, "14");
}

TEST_F(FenceTest, OnlyReportsWithRepairNever) {
  rig_.node.integrity().never_fence();
  fence();
  EXPECT_EQ(rig_.call("KV/Range", local_range()).code, "0");
  EXPECT_TRUE(is_ok("/readyz"));
  EXPECT_EQ(status_errors(), "condition:differs (why)");
}

TEST_F(FenceTest, LetsADamagedMemberServeAllButTheDamage) {
  EXPECT_EQ(status_errors(), "");
  auto& store = rig_.node.store;
  store.put("a", "sound value");
  store.flush();
  EXPECT_EQ(rig_.call("KV/Range", local_range()).code, "0");
  store.disk().corrupt("/db", store.disk().contents("/db").find("sound value"), "r");
  testing::expect_refused(rig_.call("KV/Range", local_range()), "14",
                          "the record of revision 2_0 does not match its checksum");
  rig_.node.integrity().report({.finder = node::Finder::kRange, .detail = "why"});
  store.put("a", "new value");
  EXPECT_EQ(rig_.call("KV/Range", local_range()).code, "0");
  EXPECT_EQ(status_errors(), "condition:damaged (why)");
}

}  // namespace
}  // namespace etcd::api
