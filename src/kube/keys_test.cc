#include "kube/keys.h"

#include <gtest/gtest.h>

namespace etcd::kube {
namespace {

bool is_in_team(std::string_view key) {
  return is_in_namespace(key, "/registry/", "team");
}

TEST(KubeKeys, PicksTheNamespaceAndItsObjects) {
  for (const char* key :
       {"/registry/namespaces/team", "/registry/configmaps/team/a", "/registry/pods/team/team",
        "/registry/services/specs/team/a", "/registry/services/endpoints/team/a",
        "/registry/example.com/widgets/team/a"})
    EXPECT_TRUE(is_in_team(key)) << key;
}

TEST(KubeKeys, LeavesOutOthersOfTheSameName) {
  for (const char* key :
       {"/registry/namespaces/team2", "/registry/clusterroles/team", "/registry/configmaps/x/team",
        "/registry/services/specs/x/team", "/registry/example.com/widgets/team",
        "/registry/example.com/team/x/a", "/registry/team/x/a", "/registry/", "/registry/team",
        "/other/configmaps/team/a", ""})
    EXPECT_FALSE(is_in_team(key)) << key;
}

}  // namespace
}  // namespace etcd::kube
