#include "kube/metadata.h"

#include <gtest/gtest.h>

#include "kube/testing/objects.h"

namespace etcd::kube {
namespace {

TEST(KubeMetadata, ReadsProtobufAndJson) {
  for (const std::string& value :
       {testing::protobuf_object({"u", {{"a", "x"}, {"b"}}, true}),
        std::string(R"({"kind":"Widget","metadata":{"deletionTimestamp":"2027-01-31T10:14:59Z",
                        "ownerReferences":[{"uid":"a","name":"x"},{"uid":"b"}],"uid":"u"}})")}) {
    const Metadata metadata = read_metadata(value).value_or(Metadata{});
    EXPECT_EQ(metadata.uid, "u");
    EXPECT_EQ(metadata.owners, (std::vector<Owner>{{"a", "x"}, {"b"}}));
    EXPECT_TRUE(metadata.is_terminating);
  }
}

TEST(KubeMetadata, ReadsAVolumeInProtobufAndJson) {
  for (const std::string& value :
       {testing::protobuf_volume({"Delete", "a", "b", "c", true}),
        std::string(R"({"spec":{"claimRef":{"namespace":"a","name":"b","uid":"c"},
            "persistentVolumeReclaimPolicy":"Delete"},"status":{"phase":"Released"}})")}) {
    const Volume volume = read_volume(value).value_or(Volume{});
    EXPECT_EQ(volume.claim_namespace + volume.claim_name + volume.claim_uid, "abc");
    EXPECT_TRUE(volume.is_erased_without_claim());
    EXPECT_TRUE(volume.is_released);
  }
}

TEST(KubeMetadata, ReadsADeeplyNestedObject) {
  const std::string schema = std::string(99, '[') + R"("]\"]\\")" + std::string(99, ']');
  EXPECT_TRUE(is_terminating(R"({"spec":)" + schema + R"(,"metadata":{"deletionTimestamp":"x"}})"));
}

TEST(KubeMetadata, IgnoresATimestampOutsideOfTheMetadata) {
  const auto metadata = read_metadata(R"({"metadata":{},"spec":{"deletionTimestamp":"x"}})");
  EXPECT_FALSE(metadata.value_or(Metadata{.is_terminating = true}).is_terminating);
}

TEST(KubeMetadata, RejectsOtherAndTruncatedValues) {
  for (const char* value : {"", "text", "{}", "k8s:enc:aescbc:v1:key:", R"({"metadata":1})",
                            R"({"metadata":{"ownerReferences":[1]}})"})
    EXPECT_FALSE(read_metadata(value)) << value;
  const std::string whole = testing::protobuf_object({"u", {{.uid = "a"}}});
  for (std::size_t size = 0; size < whole.size(); ++size)
    EXPECT_FALSE(read_metadata(whole.substr(0, size))) << size;
}

}  // namespace
}  // namespace etcd::kube
