// The store against a third-party storage. A scene of tests/e2e/archive starts one, names
// it in S3_TEST_TARGET and sets AWS's variables. Without that variable these tests are skipped.
// S3_TEST_FEATURES lists what else the storage is set up for.
#include <gtest/gtest.h>

#include <cstdlib>
#include <map>
#include <thread>

#include "s3/store.h"
#include "s3/testing/fixture.h"

namespace etcd::s3::testing {
namespace {

class StorageTest : public ::testing::Test {
 protected:
  void SetUp() override {
    const char* const text = std::getenv("S3_TEST_TARGET");
    if (text == nullptr) GTEST_SKIP() << "S3_TEST_TARGET is not set";
    target_ = *parse_target(text);
    ASSERT_TRUE(target_.endpoint.starts_with("http://127.0.0.1:"));
    store_ = open(target_);
  }

  std::unique_ptr<archive::Store> open(const Target& target) {
    return *S3Store::open(target, {environment_, clock_, log_.logger, resolve_to_loopback});
  }
  static bool has(const std::string& feature) {
    const char* const features = std::getenv("S3_TEST_FEATURES");
    return features != nullptr && std::string_view(features).find(feature) != std::string::npos;
  }

  std::map<std::string, std::string> changed_;  // variables that differ from the process's
  std::unique_ptr<base::FileSystem> files_ = base::posix_file_system();
  Environment environment_{[this](const char* name) {
                             const auto found = changed_.find(name);
                             return found == changed_.end() ? std::getenv(name)
                                                            : found->second.c_str();
                           },
                           *files_};
  ShiftedClock clock_;
  base::KeptLog log_;
  Target target_;
  std::unique_ptr<archive::Store> store_;
};

TEST_F(StorageTest, GetsRanges) {
  ASSERT_TRUE(store_->put("ranges/digits", "012345"));
  const auto get = [&](std::uint64_t offset) {
    return store_->get_range("ranges/digits", {.offset = offset, .size = 3});
  };
  EXPECT_EQ(get(0), "012");
  EXPECT_EQ(get(4), "45");
  EXPECT_EQ(get(6), "");
  EXPECT_EQ(get(100), "");
  EXPECT_EQ(store_->get_range("ranges/none", {.offset = 0, .size = 3}).error().code,
            Errc::kNotExist);
}

TEST_F(StorageTest, KeepsContentsAndNames) {
  const std::string large(9 << 20, 'x');
  ASSERT_TRUE(store_->put("kept/a/large", large));
  ASSERT_TRUE(store_->put("kept/a/empty", ""));
  ASSERT_TRUE(store_->put("kept/b +&=\xc3\xa9", "b"));
  EXPECT_EQ(*store_->get("kept/a/large"), large);
  EXPECT_EQ(*store_->get("kept/a/empty"), "");
  EXPECT_EQ(*store_->get("kept/b +&=\xc3\xa9"), "b");
  EXPECT_EQ(store_->get("kept/none").error().code, Errc::kNotExist);
  const auto objects = store_->list("kept/");
  ASSERT_TRUE(objects) << objects.error().detail;
  ASSERT_EQ(objects->size(), 3u);
  EXPECT_EQ((*objects)[0].name, "kept/a/empty");
  EXPECT_EQ((*objects)[1].size, large.size());
  EXPECT_EQ((*objects)[2].name, "kept/b +&=\xc3\xa9");
  const std::int64_t now_ms = base::system_clock().wall_ns() / 1'000'000;
  EXPECT_NEAR(static_cast<double>((*objects)[0].time_ms), static_cast<double>(now_ms), 60'000);
  for (const archive::StoredObject& object : *objects) EXPECT_TRUE(store_->remove(object.name));
  EXPECT_TRUE(store_->remove("kept/none"));
  EXPECT_TRUE(store_->list("kept/")->empty());
}

TEST_F(StorageTest, ListsMoreThanOnePage) {
  for (int i = 0; i < 1100; ++i) ASSERT_TRUE(store_->put("many/" + std::to_string(i), "x"));
  const auto objects = store_->list("many/");
  ASSERT_TRUE(objects) << objects.error().detail;
  EXPECT_EQ(objects->size(), 1100u);
  const auto page = store_->list_after("many/", (*objects)[500].name, 5).value();
  ASSERT_EQ(page.objects.size(), 20u);
  EXPECT_EQ(page.objects.front().name, (*objects)[501].name);
  EXPECT_FALSE(page.is_last);
}

TEST_F(StorageTest, ListsAfterEveryNameAcrossFolders) {
  std::vector<std::string> names;
  for (const char* folder : {"1/a/base/1/", "1/a/log/", "1/b/log/", "2/a/log/"}) {
    for (int i = 10; i < 22; ++i)
      names.push_back(std::string("tree/") + folder + std::to_string(i));
  }
  for (const std::string& name : names) ASSERT_TRUE(store_->put(name, "x"));
  for (std::size_t i = 0; i + 1 < names.size(); ++i) {
    for (const std::string& after : {names[i], names[i] + "~"}) {
      const auto page = store_->list_after("tree/", after, 1).value();
      ASSERT_EQ(page.objects.size(), std::min<std::size_t>(20, names.size() - i - 1)) << after;
      for (std::size_t k = 0; k < page.objects.size(); ++k)
        ASSERT_EQ(page.objects[k].name, names[i + 1 + k]) << after;
    }
  }
  for (const char* after : {"tree/1/a/m", "tree/1/a0", "tree/1/a/~", "tree/1/b/"})
    EXPECT_EQ(store_->list_after("tree/", after, 1)->objects.at(0).name, names[24]) << after;
}

TEST_F(StorageTest, NeverReplacesAnObject) {
  for (const std::size_t size : {10u, 9u << 20}) {
    const std::string name = "once/" + std::to_string(size), content(size, 'x');
    EXPECT_TRUE(succeeds(store_->put(name, content)));
    EXPECT_TRUE(succeeds(store_->put(name, content)));
    EXPECT_TRUE(fails(store_->put(name, content + "y"), Errc::kExists, "other content"));
  }
  EXPECT_EQ(log_.text(), "");
}

TEST_F(StorageTest, AcceptsEveryKindOfChecksum) {
  target_.checksum = Checksum::kMd5;
  EXPECT_TRUE(succeeds(open(target_)->put("checksum/md5", "x")));
  target_.checksum = Checksum::kNone;
  EXPECT_TRUE(succeeds(open(target_)->put("checksum/none", "x")));
}

TEST_F(StorageTest, AddressesAVirtualHost) {
  if (!has("virtual-hosts")) GTEST_SKIP() << "the storage does not have the domain s3.test";
  target_.endpoint = "http://s3.test" + target_.endpoint.substr(target_.endpoint.rfind(':'));
  target_.addressing = Addressing::kVirtual;
  EXPECT_TRUE(succeeds(open(target_)->put("virtual/x", "y")));
  EXPECT_EQ(open(target_)->list("virtual/").value().size(), 1u);
  EXPECT_EQ(store_->get("virtual/x").value(), "y");
}

TEST_F(StorageTest, StoresEncryptedObjects) {
  if (!has("sse")) GTEST_SKIP() << "the storage does not have the KMS key etcd";
  for (const auto& [sse, key] : {std::pair("AES256", ""), std::pair("aws:kms", "etcd")}) {
    target_.sse = sse;
    target_.sse_kms_key_id = key;
    for (int i = 0; i < 2; ++i) EXPECT_TRUE(succeeds(open(target_)->put(sse, "y")));
    EXPECT_EQ(store_->get(sse).value(), "y");
  }
  EXPECT_EQ(log_.text(), "");
}

TEST_F(StorageTest, ReadsTheVersionsOfAnEarlierTime) {
  if (!has("versions")) GTEST_SKIP() << "the bucket is not versioned";
  ASSERT_TRUE(store_->put("old/changed", "good") && store_->put("old/removed", "good"));
  Target earlier = target_;
  earlier.as_of_ms = store_->list("old/")->back().time_ms + 999;
  std::this_thread::sleep_for(2s);  // storages may list whole seconds
  target_.conditional_writes = false;
  const auto intruder = open(target_);
  ASSERT_TRUE(intruder->put("old/changed", "bad") && intruder->put("old/added", "bad"));
  ASSERT_TRUE(intruder->remove("old/removed"));
  const auto view = open(earlier);
  EXPECT_EQ(view->list("old/").value().size(), 2u);
  EXPECT_EQ(view->get("old/changed").value() + view->get("old/removed").value(), "goodgood");
}

TEST_F(StorageTest, ExplainsWhatIsWrong) {
  Target other = target_;
  other.bucket = "no-such-bucket";
  EXPECT_TRUE(fails(open(other)->list(""), Errc::kInvalid, "create it"));
  changed_["AWS_SECRET_ACCESS_KEY"] = "wrong";
  const auto secret = store_->put("x", "y");
  EXPECT_NE(secret.error().detail.find("secret key does not belong"), std::string::npos)
      << secret.error().detail;
  changed_["AWS_ACCESS_KEY_ID"] = "wrong";
  const auto key = store_->put("x", "y");
  EXPECT_NE(key.error().detail.find("does not know the access key wrong"), std::string::npos)
      << key.error().detail;
}

// A storage rejects signatures that are older than a quarter of an hour.
TEST_F(StorageTest, WorksWithAWrongClock) {
  clock_.wall_offset_ns = -rpc::kHour;
  EXPECT_TRUE(succeeds(store_->put("clock", "x")));
}

}  // namespace
}  // namespace etcd::s3::testing
