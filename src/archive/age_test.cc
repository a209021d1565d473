#include "archive/age.h"

#include <gtest/gtest.h>

#include <cstdio>
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <map>
#include <sstream>

#include "archive/sealed_store.h"
#include "base/base64.h"
#include "base/rng.h"

namespace etcd::archive {
namespace {

// Made with age-keygen for this test.
constexpr std::string_view kKeyFile =
    "# created: 2026-12-20T19:32:00Z\n"
    "# public key: age1lc4p8053t68g95qj3s424m4ph4pkz4h3fh8x2ezwc7eca89zy3xs5e8t5y\n"
    "AGE-SECRET-KEY-17QR9UW7DHV2VY9JK0UE0VCP6D2YUHP4U6TWHEADXEVW9Y84AZUGSQAMZUH\n";
constexpr std::string_view kOtherKey =
    "AGE-SECRET-KEY-1QQQQQQQQQQQQQQQQQQQQQQQQQQQQQQQQQQQQQQQQQQQQQQQQQQQQ8H00W3";

std::vector<AgeIdentity> identities() {
  return *read_age_identities(kKeyFile);
}

TEST(Age, ReadsAFileOfTheAgeProgram) {
  const std::string file = *base::base64_decode(
      "YWdlLWVuY3J5cHRpb24ub3JnL3YxCi0+IFgyNTUxOSAxUGJaS0FNNnJWaE1QQllNSG1hc2ZhS3RsWk1DUjJQeGFUTy"
      "9KbVNZTkZnCmNBZlltWVRlOVZEaFZxczJTTTIxdk9xaTdOUWdJUE5vNUlFSUt6ZmlqckkKLS0tIDZsUzR5YUNQMWlw"
      "Y2t3TUFjMnlkZ1QvRnhYNzZ1TFBhWUJQZTQ1R3hGcFUK8t5f8MaXxc92MzMpWha1kRToQj41gXeTKYFdxszAbaLu1B"
      "a94aX8MpOO6m/4JQ==");
  EXPECT_EQ(*age_decrypt(file, identities()), "hello from age");
}

TEST(Age, ReadsWhatItWrites) {
  for (const std::size_t size : {0, 1, 65535, 65536, 65537, 200'000}) {
    const std::string bytes(size, 'x');
    const std::string file = age_encrypt(bytes, identities().front().recipient);
    const auto read = age_decrypt(file, identities());
    ASSERT_TRUE(read) << size;
    EXPECT_EQ(*read, bytes);
    EXPECT_NE(age_encrypt(bytes, identities().front().recipient), file);
  }
}

TEST(Age, RejectsChangedAndCutFiles) {
  const std::string file = age_encrypt("secret", identities().front().recipient);
  for (std::size_t i = 0; i < file.size(); ++i) {
    std::string changed = file;
    changed[i] = static_cast<char>(changed[i] ^ 1);
    EXPECT_FALSE(age_decrypt(changed, identities())) << i;
    EXPECT_FALSE(age_decrypt(file.substr(0, i), identities())) << i;
  }
  EXPECT_FALSE(age_decrypt(file + "x", identities()));
}

// A payload that ends after a whole chunk is not complete, although each chunk is good.
TEST(Age, RejectsAFileWithoutItsLastChunk) {
  const std::string file = age_encrypt(std::string(65536 + 10, 'x'), identities()[0].recipient);
  EXPECT_FALSE(age_decrypt(file.substr(0, file.size() - 26), identities()));
}

Result<std::string> decrypt_range(std::string_view file, ByteRange range) {
  TRY_ASSIGN(const AgeReader reader, AgeReader::open(AgeReader::kHead.of(file), identities()));
  return reader.decrypt(reader.sealed_range(range).of(file), range);
}

TEST(Age, DecryptsAnyRange) {
  base::Rng random(1);
  for (const std::size_t size : {0, 1, 65536, 65537, 131'072, 200'000}) {
    std::string bytes(size, '\0');
    for (char& byte : bytes) byte = static_cast<char>(random.below(256));
    const std::string file = age_encrypt(bytes, identities().front().recipient);
    for (const std::uint64_t offset : {0, 1, 65535, 65536, 131'072, 199'999, 300'000}) {
      for (const std::size_t length : {1, 65535, 65536, 131'072, 400'000}) {
        const ByteRange range{.offset = offset, .size = length};
        EXPECT_TRUE(decrypt_range(file, range) == range.of(bytes))
            << size << " " << offset << " " << length;
      }
    }
  }
}

TEST(Age, RejectsARangeThatEndsWhereTheFileWasTruncated) {
  const std::string file = age_encrypt(std::string(65536 + 10, 'x'), identities()[0].recipient);
  const ByteRange first_chunk{.offset = 0, .size = 65536};
  EXPECT_TRUE(decrypt_range(file, first_chunk));
  EXPECT_FALSE(decrypt_range(file.substr(0, file.size() - 26), first_chunk));
}

// With this share, the shared secret would be zero for every identity.
TEST(Age, RejectsAShareOfLowOrder) {
  std::string file = age_encrypt("secret", identities().front().recipient);
  const std::string zeros = base::base64_encode(std::string(32, '\0'), base::kBareBase64);
  file.replace(file.find("X25519 ") + 7, zeros.size(), zeros);
  EXPECT_EQ(age_decrypt(file, identities()).error().code, Errc::kPermissionDenied);
}

TEST(Age, SaysThatAFileIsForOthers) {
  const auto others = read_age_identities(kOtherKey);
  ASSERT_TRUE(others) << others.error().detail;
  const std::string file = age_encrypt("secret", identities().front().recipient);
  EXPECT_EQ(age_decrypt(file, *others).error().code, Errc::kPermissionDenied);
}

// Encrypted with the age program for an SSH key and for the test's identity.
TEST(Age, PassesOverKeysOfOtherKinds) {
  const std::string file = *base::base64_decode(
      "YWdlLWVuY3J5cHRpb24ub3JnL3YxCi0+IFgyNTUxOSBVcTJkYkJCSW9BUEgwYzBickpRQ04yVmZSbitvNG1STDlxZWoz"
      "NnB3UTJjCjRINGQ2YU04ejJUclhobHA4eCtud1pRMEZ4TWJEWGtvUzVZbEFpNDNhWGMKLT4gc3NoLWVkMjU1MTkgT0lR"
      "SVdBIHA4TTlTb29YTkx5SHdQVmpMVVpWVmlrV0NLZUliU252Nm5SYjZpNUhLMVUKSGRJd0xFR2lvNU1SUUVHZ3dnYzRm"
      "ZlRBNVFZVGhkaStCbjZ2enFleHNMVQotLS0gZy9DSVBvOWluNGdOMTJEUjhJcFZBcnVSRndsZUlZUnRWUzZnMkhwc3M0"
      "NArYQjHzIaj1BL8NSKTCOXkfx3xL6lQ6mtUJnTr0+XzvpSN77f+hE/qMg7lJ");
  EXPECT_EQ(*age_decrypt(file, identities()), "hello again");
}

TEST(Age, NamesTheRemedyForAPostQuantumKey) {
  const Error error =
      read_age_identities(std::string(kKeyFile) + "\nAGE-SECRET-KEY-PQ-1XYZ").error();
  EXPECT_NE(error.detail.find("age-keygen -pq=false"), std::string::npos) << error.detail;
  EXPECT_EQ(error.detail.find("XYZ"), std::string::npos);
}

TEST(Age, RejectsWrongIdentities) {
  std::string changed(kKeyFile);
  changed[changed.size() - 10] = changed[changed.size() - 10] == 'Q' ? 'P' : 'Q';
  for (const std::string& text :
       {std::string(), std::string("# only a comment\n"), std::string("x"), changed,
        std::string("age1lc4p8053t68g95qj3s424m4ph4pkz4h3fh8x2ezwc7eca89zy3xs5e8t5y")})
    EXPECT_EQ(read_age_identities(text).error().code, Errc::kInvalid) << text;
}

// With Debian's package `age`.
TEST(Age, WorksWithTheAgeProgram) {
  // NOLINTNEXTLINE(bugprone-command-processor)
  if (std::system("command -v age >/dev/null") != 0) GTEST_SKIP() << "age is not installed";
  char pattern[] = "/tmp/age_test.XXXXXX";
  const std::filesystem::path folder = ::mkdtemp(pattern);
  const auto run = [&](const std::string& command) {
    // NOLINTNEXTLINE(bugprone-command-processor)
    return std::system(("cd " + folder.string() + " && " + command).c_str());
  };
  const std::string bytes(150'000, 'x');
  std::ofstream(folder / "key") << kKeyFile;
  std::ofstream(folder / "ours.age") << age_encrypt(bytes, identities().front().recipient);
  std::ofstream(folder / "plain") << bytes;
  EXPECT_EQ(run("age -d -i key ours.age | cmp - plain"), 0);
  EXPECT_EQ(run("age-keygen -o other 2>/dev/null; age -r $(age-keygen -y other) -r "
                "$(age-keygen -y key) plain >theirs.age"),
            0);
  std::stringstream theirs;
  theirs << std::ifstream(folder / "theirs.age").rdbuf();
  EXPECT_EQ(age_decrypt(theirs.str(), identities()).value_or(""), bytes);
  std::filesystem::remove_all(folder);
}

class MapStore : public Store {
 public:
  explicit MapStore(std::map<std::string, std::string>& objects) : objects_(objects) {}
  Status put(const std::string& name, std::string_view content) override {
    objects_[name] = content;
    return {};
  }
  Result<std::string> get(const std::string& name) override {
    const auto found = objects_.find(name);
    if (found == objects_.end()) return fail(Errc::kNotExist);
    return found->second;
  }
  Result<std::vector<StoredObject>> list(const std::string& prefix) override {
    std::vector<StoredObject> found;
    for (const auto& [name, content] : objects_) {
      if (name.starts_with(prefix)) found.push_back({.name = name, .size = content.size()});
    }
    return found;
  }
  Status remove(const std::string& name) override {
    objects_.erase(name);
    return {};
  }
  void stop() override {}

 private:
  std::map<std::string, std::string>& objects_;
};

TEST(SealedStore, EncryptsContentsAndMarksNames) {
  std::map<std::string, std::string> objects = {{"a/plain", "x"}};
  SealedStore store(std::make_unique<MapStore>(objects), identities());
  ASSERT_TRUE(store.put("a/b", "secret"));
  ASSERT_TRUE(store.put("a/b-c", "secret"));
  EXPECT_EQ(objects.at("a/b.age").find("secret"), std::string::npos);
  EXPECT_EQ(*store.get("a/b"), "secret");
  EXPECT_EQ(store.get_range("a/b", {.offset = 2, .size = 3}), "cre");
  EXPECT_EQ(store.get("a/plain").error().code, Errc::kNotExist);
  const auto listed = store.list("a/");
  ASSERT_TRUE(listed);
  ASSERT_EQ(listed->size(), 3u);
  EXPECT_EQ(listed->front().name, "a/b");
  EXPECT_EQ(listed->back().name, "a/plain.plain");
  objects["a/b.age"].back() ^= 1;
  EXPECT_EQ(store.get_range("a/b", {.offset = 2, .size = 3}).error().path, "a/b");
  objects["a/b.age"] = "x";
  EXPECT_EQ(store.get_range("a/b", {.offset = 2, .size = 3}).error().code, Errc::kCorrupt);
  EXPECT_EQ(store.get("a/b").error().detail, "a/b.age: malformed age file");
  EXPECT_TRUE(store.remove("a/b"));
  EXPECT_FALSE(objects.contains("a/b.age"));
}

}  // namespace
}  // namespace etcd::archive
