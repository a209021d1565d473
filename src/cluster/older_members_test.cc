#include "cluster/older_members.h"

#include <gtest/gtest.h>

#include "cluster/version_policy.h"

namespace etcd::cluster {
namespace {

bool may_run_beside(const char* version, bool has_auth) {
  return check_peers({{"a", kServerVersion}, {"b", *parse_version(version)}}, has_auth).has_value();
}

TEST(OlderMembers, RefusesEtcd34) {
  EXPECT_FALSE(may_run_beside("3.4.44", false));
  EXPECT_TRUE(may_run_beside("3.5.0", false));
  EXPECT_TRUE(check_peers({}, true));
}

TEST(OlderMembers, RefusesOldPatchesOnlyWithAuthentication) {
  for (const char* version : {"3.5.29", "3.6.0", "3.6.10"}) {
    EXPECT_FALSE(may_run_beside(version, true)) << version;
    EXPECT_TRUE(may_run_beside(version, false)) << version;
  }
  for (const char* version : {"3.5.30", "3.6.11", "3.7.0"})
    EXPECT_TRUE(may_run_beside(version, true)) << version;
}

TEST(OlderMembers, LimitsTheClusterVersion) {
  const auto limits = [](const char* present) {
    std::string minors;
    using enum VersionLimit;
    for (const VersionLimit limit : {kAuto, kKeep, k36, k37})
      minors += std::to_string(highest_cluster_version(limit, parse_version(present)).minor);
    return minors;
  };
  EXPECT_EQ(limits(""), "7767");
  EXPECT_EQ(limits("3.0.0"), "7767");
  EXPECT_EQ(limits("3.4.0"), "5567");
  EXPECT_EQ(limits("3.5.0"), "5567");
  EXPECT_EQ(limits("3.6.0"), "7667");
}

}  // namespace
}  // namespace etcd::cluster
