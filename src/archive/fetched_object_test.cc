#include "archive/fetched_object.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <optional>

#include "archive/testing/memory_store.h"
#include "base/rng.h"

namespace etcd::archive {
namespace {

class CountingStore : public testing::MemoryStore {
 public:
  Result<std::string> get(const std::string& name) override {
    ++requests;
    if (failure) return fail(*failure);
    return MemoryStore::get(name);
  }

  int requests = 0;
  std::optional<Errc> failure;
};

class FetchedObjectTest : public ::testing::Test {
 protected:
  FetchedObject stored_object(std::size_t size) {
    base::Rng random(size);
    content().resize(size);
    for (char& byte : content()) byte = static_cast<char>(random.below(256));
    return {store_, "name", size};
  }
  std::string& content() { return store_.objects["name"].content; }
  Result<std::string> read_all(FetchedObject& object) {
    std::string all;
    for (const Decompressor::Source next = object.read();;) {
      TRY_ASSIGN(const std::string_view slice, next());
      if (slice.empty()) return all;
      largest_slice_ = std::max(largest_slice_, slice.size());
      all += slice;
    }
  }

  CountingStore store_;
  std::size_t largest_slice_ = 0;
};

TEST_F(FetchedObjectTest, FetchesAnObjectOfTheUsualSizeOnce) {
  FetchedObject object = stored_object(kMaxKeptObjectBytes);
  EXPECT_TRUE(read_all(object) == content());
  EXPECT_TRUE(read_all(object) == content());
  EXPECT_EQ(store_.requests, 1);
}

TEST_F(FetchedObjectTest, FetchesALargeObjectInSlices) {
  for (const std::size_t size : {kMaxKeptObjectBytes + 1, 3 * kObjectSliceBytes}) {
    FetchedObject object = stored_object(size);
    EXPECT_TRUE(read_all(object) == content());
    EXPECT_TRUE(read_all(object) == content());
  }
  EXPECT_EQ(largest_slice_, kObjectSliceBytes);
}

TEST_F(FetchedObjectTest, FailsIfTheObjectChangesBetweenPasses) {
  FetchedObject object = stored_object(3 * kObjectSliceBytes);
  ASSERT_TRUE(read_all(object));
  const std::string original = content();
  std::string flipped = original;
  flipped[kObjectSliceBytes] ^= 1;
  for (const std::string& changed :
       {flipped, original + "x", original.substr(0, kMaxKeptObjectBytes)}) {
    content() = changed;
    const auto read = read_all(object);
    ASSERT_FALSE(read);
    EXPECT_FALSE(is_unreadable(read.error())) << "the change does not prove damage";
  }
}

TEST_F(FetchedObjectTest, BlamesTheObjectOnlyIfItIsAtFault) {
  for (const std::size_t size : {std::size_t{1}, kMaxKeptObjectBytes + 1}) {
    FetchedObject object = stored_object(size);
    store_.failure = Errc::kTimeout;
    EXPECT_EQ(read_all(object).error().path, "");
    store_.failure = Errc::kNotExist;
    EXPECT_EQ(read_all(object).error().path, "name");
  }
}

}  // namespace
}  // namespace etcd::archive
