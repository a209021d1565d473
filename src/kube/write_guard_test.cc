#include "kube/write_guard.h"

#include <gtest/gtest.h>

#include <map>

#include "kube/testing/objects.h"

namespace etcd::kube {
namespace {

using testing::protobuf_object;
using testing::protobuf_volume;

constexpr const char* kDatabaseKey = "/registry/example.com/databases/team/pg";
constexpr const char* kSetKey = "/registry/statefulsets/team/pg";
constexpr const char* kClaimKey = "/registry/persistentvolumeclaims/team/data";
constexpr const char* kVolumeKey = "/registry/persistentvolumes/disk";
constexpr const char* kTeamKey = "/registry/namespaces/team";

// A custom resource owns a StatefulSet, which owns a claim.
class WriteGuard : public ::testing::Test {
 protected:
  std::string reason_for(const std::string& key, const std::string& value) {
    const LiveObjects live{.value_of = [&](const std::string& wanted) { return live_[wanted]; },
                           .keys_of =
                               [](auto, const auto&) {
                                 return std::vector<std::string>{kDatabaseKey, kSetKey};
                               }};
    return reason_to_skip({key, value, live_[key], overwrites_}, live)->value_or("");
  }
  bool skips(const Volume& volume) {
    return !reason_for(kVolumeKey, protobuf_volume(volume)).empty();
  }

  std::map<std::string, std::string> live_ = {
      {kDatabaseKey, protobuf_object({"database"})},
      {kSetKey, protobuf_object({"set", {{"database", "pg"}}})},
      {kClaimKey, protobuf_object({"claim", {{"set", "pg"}}})}};
  const Volume bound_{"Delete", "team", "data", "claim"};
  bool overwrites_ = true;
};

TEST_F(WriteGuard, WritesAVolumeOnlyIfItsClaimAndAllOwnersStay) {
  EXPECT_FALSE(skips(bound_));
  for (const char* key : {kClaimKey, kSetKey, kDatabaseKey}) {
    const std::string sound = live_[key];
    Metadata terminating = *read_metadata(sound);
    terminating.is_terminating = true;
    for (const std::string& value : {std::string(), std::string("k8s:enc:"),
                                     protobuf_object({"new"}), protobuf_object(terminating)}) {
      live_[key] = value;
      EXPECT_TRUE(skips(bound_)) << key << value;
    }
    live_[key] = sound;
  }
}

TEST_F(WriteGuard, NeedsAClaimOnlyForABoundVolumeThatWouldBeErased) {
  live_.clear();
  EXPECT_TRUE(skips({"Recycle", "team", "data", "claim"}));
  EXPECT_FALSE(skips({"Retain", "team", "data", "claim"}));
  EXPECT_FALSE(skips({"Delete", "team", "data"}));
  EXPECT_EQ(reason_for(kVolumeKey, "k8s:enc:"), "");
}

TEST_F(WriteGuard, KeepsThePolicyRetainAndTheNewClaimOfALiveVolume) {
  live_[kVolumeKey] = protobuf_volume({"Retain", "team", "data", "claim"});
  EXPECT_TRUE(skips(bound_));
  EXPECT_TRUE(skips({"Retain", "team", "data", "old-claim"}));
  EXPECT_FALSE(skips({"Retain", "team", "data", "claim"}));
}

TEST_F(WriteGuard, LeavesTheJsonOfOtherApplicationsUnchecked) {
  live_["/app/a"] = R"({"metadata":{"uid":"new"}})";
  EXPECT_EQ(reason_for("/app/a", R"({"metadata":{"uid":"old"}})"), "");
  EXPECT_NE(reason_for("/app/a", R"({"apiVersion":"v1","metadata":{"uid":"old"}})"), "");
}

TEST_F(WriteGuard, SkipsAReleasedVolume) {
  EXPECT_TRUE(skips({"Delete", "team", "data", "claim", true}));
}

TEST_F(WriteGuard, SurvivesACycleOfOwners) {
  live_[kDatabaseKey] = protobuf_object({"database", {{"set", "pg"}}});
  EXPECT_FALSE(skips(bound_));
}

TEST_F(WriteGuard, SkipsATerminatingNamespaceWithItsObjectsAndVolumes) {
  live_[kTeamKey] = protobuf_object({"team", {}, true});
  EXPECT_EQ(reason_for(kTeamKey, protobuf_object({"team"})),
            "the live object is still terminating");
  EXPECT_EQ(reason_for("/registry/secrets/team/a", "k8s:enc:"),
            "/registry/namespaces/team is still terminating");
  EXPECT_EQ(reason_for("/registry/secrets/other/a", "k8s:enc:"), "");
  EXPECT_TRUE(skips(bound_));
}

TEST_F(WriteGuard, SkipsATerminatingVersionAndARecreatedObject) {
  for (const bool overwrites : {false, true}) {
    overwrites_ = overwrites;
    EXPECT_NE(reason_for(kTeamKey, protobuf_object({"team", {}, true})), "");
    EXPECT_EQ(reason_for(kClaimKey, protobuf_object({"old"})), "the live object has another UID");
  }
}

TEST_F(WriteGuard, GivesALiveObjectNoOwnerThatIsGone) {
  const std::string orphan = protobuf_object({"claim", {{"old-set", "pg"}}});
  EXPECT_NE(reason_for(kClaimKey, orphan), "");
  EXPECT_EQ(reason_for(kClaimKey, protobuf_object({"claim", {{"database", "pg"}}})), "");
  overwrites_ = false;
  EXPECT_EQ(reason_for(kClaimKey, orphan), "");
}

}  // namespace
}  // namespace etcd::kube
