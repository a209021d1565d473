#include "utl/preflight/migration_plan.h"

#include <gtest/gtest.h>

namespace etcd::utl {
namespace {

using PlannedWay = MigrationPlan::Way;

RunningCluster running(std::initializer_list<const char*> versions, bool has_auth = false) {
  RunningCluster cluster{.members = {}, .has_auth = has_auth};
  for (const char* version : versions)
    cluster.members.push_back({"m", cluster::parse_version(version)});
  return cluster;
}

TEST(MigrationPlan, ChoosesTheWay) {
  EXPECT_EQ(plan_migration(running({"3.5.16", "3.5.37"})).way, PlannedWay::kMemberByMember);
  EXPECT_EQ(plan_migration(running({"3.5.16", "3.5.37"}, true)).way, PlannedWay::kAllAtOnce);
  EXPECT_EQ(plan_migration(running({"3.5.37", "3.5.37"}, true)).way, PlannedWay::kMemberByMember);
  EXPECT_EQ(plan_migration(running({"3.4.23", "3.4.23"})).way, PlannedWay::kAllAtOnce);
  EXPECT_EQ(plan_migration(running({"3.8.0"})).way, PlannedWay::kUnknown);
}

TEST(MigrationPlan, SaysWhatMustBeDoneFirst) {
  EXPECT_EQ(plan_migration(running({"3.5.37", "3.6.17"})).first.size(), 1U);
  EXPECT_EQ(plan_migration(running({"3.8.0"})).first.size(), 1U);
  RunningCluster cluster = running({"3.5.37", "3.7.5"});
  cluster.members[1].is_replaced = true;
  EXPECT_TRUE(plan_migration(cluster).first.empty());
  cluster.members[0] = {.name = "lost", .troubles = {"no answer"}};
  EXPECT_EQ(plan_migration(cluster).first,
            std::vector<std::string>{"name member lost in --endpoints if it runs, and otherwise "
                                     "repair or remove it: no answer"});
  cluster.members[0].version = cluster.members[1].version;
  EXPECT_TRUE(plan_migration(cluster).first.at(0).starts_with("end the alarm"));
}

TEST(MigrationPlan, SaysHowToKeepTheWayBackTo36) {
  RunningCluster cluster = running({"3.6.17", "3.6.17"});
  EXPECT_NE(plan_migration(cluster).way_back.find("ETCD_CLUSTER_VERSION=keep"), std::string::npos);
  cluster.version_limit = cluster::VersionLimit::kKeep;
  EXPECT_EQ(plan_migration(cluster).way_back,
            "put etcd 3.6 back, member by member. The data stays.");
}

TEST(MigrationPlan, AcceptsANewerClusterOnceAllItsDataIsDowngraded) {
  RunningCluster cluster = running({"3.8.0", "3.8.0"});
  cluster.members[0].downgraded_to = cluster::parse_version("3.7.0");
  EXPECT_EQ(plan_migration(cluster).first.size(), 1U);
  cluster.members[1].downgraded_to = cluster.members[0].downgraded_to;
  EXPECT_TRUE(plan_migration(cluster).first.empty());
  EXPECT_EQ(plan_migration(cluster).way, PlannedWay::kMemberByMember);
}

}  // namespace
}  // namespace etcd::utl
