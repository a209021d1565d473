#include "kube/metadata.h"

#include <gtest/gtest.h>

#include "kube/testing/objects.h"

namespace etcd::kube {
namespace {

TEST(KubeMetadata, ReadsProtobufAndJson) {
  for (const std::string& value :
       {testing::protobuf_object({"u", {"a", "b"}, true}),
        std::string(R"({"kind":"Widget","metadata":{"deletionTimestamp":"2027-01-31T10:14:59Z",
                        "ownerReferences":[{"uid":"a"},{"uid":"b"}],"uid":"u"}})")}) {
    const Metadata metadata = read_metadata(value).value_or(Metadata{});
    EXPECT_EQ(metadata.uid, "u");
    EXPECT_EQ(metadata.owners, (std::vector<std::string>{"a", "b"}));
    EXPECT_TRUE(metadata.is_terminating);
  }
}

TEST(KubeMetadata, IgnoresATimestampOutsideOfTheMetadata) {
  const auto metadata = read_metadata(R"({"metadata":{},"spec":{"deletionTimestamp":"x"}})");
  EXPECT_FALSE(metadata.value_or(Metadata{.is_terminating = true}).is_terminating);
}

TEST(KubeMetadata, RejectsOtherAndTruncatedValues) {
  for (const char* value : {"", "text", "{}", "k8s:enc:aescbc:v1:key:", R"({"metadata":1})",
                            R"({"metadata":{"ownerReferences":[1]}})"})
    EXPECT_FALSE(read_metadata(value)) << value;
  const std::string whole = testing::protobuf_object({"u", {"a"}});
  for (std::size_t size = 0; size < whole.size(); ++size)
    EXPECT_FALSE(read_metadata(whole.substr(0, size))) << size;
}

}  // namespace
}  // namespace etcd::kube
