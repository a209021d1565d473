#include "archive/sealed_store.h"

#include <gtest/gtest.h>

#include "archive/folder_store.h"
#include "base/testing/crash_fs.h"

namespace etcd::archive {
namespace {

// As S3 with conditional writes.
class NeverReplacing : public FolderStore {
 public:
  using FolderStore::FolderStore;
  Status put(const std::string& name, std::string_view content) override {
    if (get(name)) return fail(Errc::kExists, name);
    return FolderStore::put(name, content);
  }
};

TEST(SealedStore, AcceptsARepeatedPutOfTheSameContentOnly) {
  base::CrashFs disk;
  const auto key = read_age_identities(
      "AGE-SECRET-KEY-1QQQQQQQQQQQQQQQQQQQQQQQQQQQQQQQQQQQQQQQQQQQQQQQQQQQQ8H00W3");
  ASSERT_TRUE(key);
  SealedStore store(
      std::make_unique<NeverReplacing>(disk, "/archive", [](const std::string&) { return 0; }),
      *key);
  ASSERT_TRUE(store.put("name", "content"));
  EXPECT_TRUE(store.put("name", "content"));
  EXPECT_EQ(store.put("name", "other").error().code, Errc::kExists);
}

}  // namespace
}  // namespace etcd::archive
