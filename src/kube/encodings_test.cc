#include "kube/encodings.h"

#include <gtest/gtest.h>

#include "base/crc32c.h"
#include "kube/keys.h"
#include "kube/object.h"
#include "kube/testing/objects.h"

namespace etcd::kube {
namespace {

// Each string is short, and is a byte string, as in Kubernetes' own CBOR.
std::string cbor_string(const std::string& text) {
  return std::string{'\x58', static_cast<char>(text.size())} + text;
}

std::string frame_of(char algorithm, const std::string& body) {
  std::string frame = std::string(kFramePrefix) + algorithm;
  const std::uint32_t sum = base::crc32c(0, frame + body);
  for (const int shift : {0, 8, 16, 24}) frame += static_cast<char>(sum >> shift);
  return frame + body;
}

// One final block of DEFLATE without compression. The value is below 128 bytes.
std::string deflated(const std::string& plain) {
  const auto size = static_cast<char>(plain.size());
  return frame_of(1, std::string{size, 1, size, 0, static_cast<char>(~size), '\xff'} + plain);
}

std::vector<std::string> volume_in_each_form() {
  const std::string protobuf = testing::protobuf_volume("Delete", "c");
  const std::string json = R"({"metadata":{"uid":"volume"},"spec":{"claimRef":{"uid":"c"},)"
                           R"("persistentVolumeReclaimPolicy":"Delete"}})";
  const std::string cbor = std::string(kCborPrefix) + "\xa2" + cbor_string("metadata") + "\xa1" +
                           cbor_string("uid") + cbor_string("volume") + cbor_string("spec") +
                           "\xa2" + cbor_string("claimRef") + "\xa1" + cbor_string("uid") + "\xd6" +
                           cbor_string("c") + cbor_string("persistentVolumeReclaimPolicy") +
                           cbor_string("Delete");
  return {protobuf, json, cbor, frame_of(0, cbor), deflated(protobuf), deflated(json)};
}

Object read_volume(std::string_view value) {
  return read_object(value, "/registry/persistentvolumes/a", kDefaultRoot);
}

TEST(KubeEncodings, ReadsAndRetainsAVolumeInEachForm) {
  for (const std::string& value : volume_in_each_form()) {
    EXPECT_TRUE(is_object("/registry/a", value));
    EXPECT_TRUE(read_volume(value).erases_disk());
    const Object retained = read_volume(with_policy_retain(value).value_or(""));
    EXPECT_EQ(retained.uid + retained.claim.uid + retained.reclaim_policy, "volumecRetain");
  }
}

TEST(KubeEncodings, RejectsTruncatedValuesAndDamagedFrames) {
  for (const std::string& whole : volume_in_each_form()) {
    for (std::size_t size = 0; size < whole.size(); ++size)
      EXPECT_FALSE(read_volume(whole.substr(0, size)).is_readable) << size;
  }
  std::string damaged = frame_of(0, R"({"metadata":{"uid":"a"}})");
  damaged[damaged.find('a', 24)] = 'b';
  for (const std::string& value : {damaged, frame_of(2, "{}"), std::string("k8s:enc:aescbc:")})
    EXPECT_FALSE(read_object(value).is_readable);
}

TEST(KubeEncodings, RejectsDeeplyNestedCbor) {
  EXPECT_FALSE(with_text_strings(std::string(kCborPrefix) + std::string(200'000, '\x81') + "\1"));
}

}  // namespace
}  // namespace etcd::kube
