#include "kube/object.h"

#include <gtest/gtest.h>

#include "kube/testing/objects.h"

namespace etcd::kube {
namespace {

TEST(KubeObject, ReadsOwnersAndTheTimestampOnlyFromTheMetadata) {
  for (const std::string& value :
       {testing::protobuf_object({"u", {{"a", "x", "Pod"}, {"b"}}, true}),
        std::string(R"({"metadata":{"deletionTimestamp":"2027-01-31T10:14:59Z",
                        "ownerReferences":[{"uid":"a","name":"x","kind":"Pod"},{"uid":"b"}]}})")}) {
    EXPECT_EQ(read_object(value).owners, (std::vector<Reference>{{"a", "x", "Pod"}, {"b"}}));
    EXPECT_TRUE(is_terminating(value));
  }
  EXPECT_FALSE(is_terminating(R"({"metadata":{},"spec":{"deletionTimestamp":"x"}})"));
}

TEST(KubeObject, SurvivesDeepNesting) {
  const std::string deep = R"({"metadata":{"deletionTimestamp":"x"},"spec":{"a":)" +
                           std::string(200'000, '[') + std::string(200'000, ']') + "}}";
  EXPECT_TRUE(is_terminating(deep));
  EXPECT_FALSE(with_policy_retain(deep));
}

TEST(KubeObject, LeavesTheJsonOfOtherApplicationsAlone) {
  EXPECT_FALSE(is_object("/app/a", R"({"metadata":{"uid":"old"}})"));
  EXPECT_TRUE(is_object("/app/a", R"({"apiVersion":"v1","metadata":{"uid":"old"}})"));
}

}  // namespace
}  // namespace etcd::kube
