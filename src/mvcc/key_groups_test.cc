#include "mvcc/key_groups.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <map>

#include "base/rng.h"
#include "mvcc/key_parts.h"
#include "mvcc/reclaimer.h"

namespace etcd::mvcc {
namespace {

class KeyGroupsTest : public ::testing::Test {
 protected:
  void put(const std::string& prefix, int keys, std::size_t value_bytes = 100) {
    for (int i = 0; i < keys; ++i) {
      index_.put(prefix + std::to_string(i), {Revision(++now_), 0}, value_bytes);
    }
  }
  std::string largest(std::size_t most) {
    std::vector<KeyGroup> groups = groups_below(index_.view(), {}).groups;
    groups.resize(std::min(groups.size(), most));
    return text(groups);
  }
  std::string below(const std::string& prefix) {
    const KeyGroups found = groups_below(index_.view(), prefix);
    return text(found.groups) + "others " + std::to_string(found.others.keys) + "\n";
  }
  static std::string text(const std::vector<KeyGroup>& groups) {
    std::string text;
    for (const KeyGroup& group : groups) {
      text += group.prefix + " " + std::to_string(group.keys) + "\n";
    }
    return text;
  }

  Reclaimer reclaimer_;
  Index index_{reclaimer_};
  std::int64_t now_ = 1;
};

TEST_F(KeyGroupsTest, ListsTheLargestFirst) {
  put("/registry/pods/default/", 30);
  put("/registry/pods/system/", 20);
  put("/registry/events/", 40);
  put("/registry/leases/", 3);
  put("other/kind/", 5);
  put("compact_rev_key", 1);
  put("/registry/single", 100);
  EXPECT_EQ(largest(9),
            "/registry/single 100\n/registry/pods/ 50\n/registry/events/ 40\nother/kind/ 5\n"
            "/registry/leases/ 3\ncompact_rev_key0 1\n");
}

TEST_F(KeyGroupsTest, OrdersByBytesNotByKeys) {
  put("/a/many/", 100, 10);
  put("/a/large/", 2, 10'000);
  EXPECT_EQ(largest(9), "/a/large/ 2\n/a/many/ 100\n");
}

TEST_F(KeyGroupsTest, CountsTheRevisionsOfDeletedKeys) {
  put("/a/b/", 3);
  index_.tombstone("/a/b/1", {Revision(++now_), 0});
  EXPECT_EQ(largest(9), "/a/b/ 2\n");
  const KeyGroup group = groups_below(index_.view(), {}).groups.at(0);
  EXPECT_EQ(group.revisions, 4);
  EXPECT_EQ(group.bytes, 4 * 6 + 3 * 100);
  EXPECT_EQ(group.current_bytes, 2 * 6 + 2 * 100);
}

TEST_F(KeyGroupsTest, NamesSmallGroupsBesideVeryManyKeysWithoutParts) {
  put("key", 3000);
  put("/a/b/", 1);
  put("z/b/", 1);
  EXPECT_EQ(below(""), "key 3000\n/a/b/ 1\nz/b/ 1\nothers 0\n");
}

TEST_F(KeyGroupsTest, ListsOneLevelBelowAPrefix) {
  put("/registry/pods/default/", 30);
  put("/registry/pods/system/", 20);
  put("/registry/pods/loose", 2);
  put("/registry/podsecurity/", 7);
  EXPECT_EQ(below("/registry/pods/"),
            "/registry/pods/default/ 30\n/registry/pods/system/ 20\n"
            "/registry/pods/loose 2\nothers 0\n");
  EXPECT_EQ(below("/registry/pods"),
            below("/registry/pods/").substr(0, 53) +
                "/registry/podsecurity/ 7\n/registry/pods/loose 2\nothers 0\n");
  EXPECT_EQ(below("/nothing"), "others 0\n");
}

TEST_F(KeyGroupsTest, SplitsKeysWithoutPartsAtTheFirstByteThatDiffers) {
  put("/pods/web-a", 3);
  put("/pods/web-b", 5);
  put("/pods/web-\xff", 1);
  put("\xff\xff", 1);
  EXPECT_EQ(below("/pods/"), "/pods/web-b 5\n/pods/web-a 3\n/pods/web-\3770 1\nothers 0\n");
  EXPECT_EQ(below("\xff"),
            "\xff\xff"
            "0 1\nothers 0\n");
}

TEST_F(KeyGroupsTest, FindsKeysDirectlyBelowAPrefix) {
  put("/blobs/b", 60, 200'000);
  put("/blobs/index/", 2);
  put("/logs/l", 300, 5000);
  put("/app/users/u", 10);
  EXPECT_EQ(below(""), "/blobs/ 62\n/logs/ 300\n/app/users/ 10\nothers 0\n");
}

TEST_F(KeyGroupsTest, UnderstandsOtherSeparators) {
  put("session:a/", 6);
  put("session:", 60);
  put("images.i", 5);
  put("items_i", 4);
  put("idea", 3);
  put("a|b|", 2);
  EXPECT_EQ(below(""), "session: 66\nimages. 5\nitems_ 4\nidea 3\na|b| 2\nothers 0\n");
}

TEST_F(KeyGroupsTest, FindsALargeGroupAfterManySmallOnes) {
  for (int i = 1000; i < 6000; ++i) put("/app/t" + std::to_string(i) + "/", 1, 1);
  put("/app/t5500/large", 1, 1'000'000);
  put("/cache/k", 1200, 1);
  put("/registry/pods/default/", 5, 1'000'000);
  EXPECT_EQ(largest(2), "/registry/pods/ 5\n/app/t5500/ 2\n");
  EXPECT_TRUE(below("/app/").starts_with("/app/t5500/ 2\n/app/t1 1000\n")) << below("/app/");
}

TEST_F(KeyGroupsTest, KeepsManySmallPartsTogetherExceptForKubernetes) {
  for (int i = 100; i < 400; ++i) {
    put("/sessions/" + std::to_string(i) + "/", 1);
    put("/registry/kind" + std::to_string(i) + "/", 1);
  }
  EXPECT_EQ(largest(2), "/sessions/ 300\n/registry/kind100/ 1\n");
}

TEST_F(KeyGroupsTest, NamesTheCommonWordOfManySmallParts) {
  base::Rng rng(1);
  put("/config/", 1, 10'000);
  for (int i = 0; i < 900; ++i) put("/session-" + std::to_string(i) + "/data", 1, 500);
  // Some of these ids have a separator by chance.
  for (int i = 0; i < 600; ++i) {
    put(std::string("acct") + static_cast<char>(rng.below(256)) + std::to_string(i), 1, 500);
    put("token_" + std::to_string(i % 64) + (i % 7 == 0 ? "/" : "x") + std::to_string(i), 1, 400);
  }
  EXPECT_EQ(below(""), "/session- 900\nacct 600\ntoken_ 600\n/config/ 1\nothers 0\n");
  EXPECT_EQ(groups_below(index_.view(), "/session-").groups.size(), 900U);
}

TEST_F(KeyGroupsTest, NamesALargeKeyThatOtherKeysContinue) {
  put("/big", 1, 10'000);
  put("/big0/", 2);
  put("/small/", 1);
  EXPECT_EQ(below(""), "/big0 3\n/small/ 1\nothers 0\n");
  EXPECT_EQ(below("/big0"), "/big0/ 2\nothers 1\n");
}

TEST(KeyParts, GivesEachKeyAGroup) {
  const std::map<std::string, std::string> groups = {
      {"/registry/apiregistration.k8s.io/apiservices/v1.", "/registry/apiregistration.k8s.io/"},
      {"/registry/clusterroles/system:node", "/registry/clusterroles/"},
      {"/blobs/b1", "/blobs/"},
      {"user:7:name", "user:7:"},
      {"my-app/x", "my-app/"},
      {"config.db.host", "config."},
      {"/user17", "/user"},
      {"17", ""},
      {"/", ""},
      {"", ""}};
  for (const auto& [key, group] : groups) EXPECT_EQ(group_of(key), group) << key;
}

TEST(KeyGroups, FindsTheLongestPrefixOfAKey) {
  const Prefixes prefixes = {"a", "ab", "abc", "abd", "c"};
  EXPECT_EQ(longest_prefix_in(prefixes, "abz"), "ab");
  EXPECT_EQ(longest_prefix_in(prefixes, "abd"), "abd");
  EXPECT_EQ(longest_prefix_in(prefixes, "az"), "a");
  EXPECT_EQ(longest_prefix_in(prefixes, "b"), "");
  EXPECT_EQ(longest_prefix_in(prefixes, "A"), "");
}

// A key space of several families of keys, and the naive count of its bytes.
class DrawnKeySpace {
 public:
  explicit DrawnKeySpace(std::uint64_t seed) : rng_(seed) {
    for (std::uint64_t families = 1 + rng_.below(6); families > 0; --families) add_family();
    if (rng_.one_in(3)) add_large_group();
  }

  IndexView index() const { return index_.view(); }
  const std::map<std::string, std::int64_t>& keys() const { return bytes_; }
  // The prefix that has 90 % of all bytes in keys directly below it, if any was drawn.
  const std::string& large_group() const { return large_group_; }
  std::int64_t bytes_below(const std::string& prefix) const {
    std::int64_t sum = 0;
    for (auto at = bytes_.lower_bound(prefix); at != bytes_.end() && at->first.starts_with(prefix);
         ++at)
      sum += at->second;
    return sum;
  }

 private:
  template <typename T>
  T one_of(std::initializer_list<T> choices) {
    return choices.begin()[rng_.below(choices.size())];
  }
  std::string word() { return one_of({"app", "apps", "a", "images", "items", "registry", "ключ"}); }
  std::string id(std::uint64_t kind) {
    if (kind == 0) return std::to_string(rng_.below(10'000));
    if (kind == 1) return word() + std::to_string(rng_.below(30));
    std::string text;
    for (std::uint64_t size = 1 + rng_.below(5); size > 0; --size)
      text += static_cast<char>(kind == 2 ? 'a' + rng_.below(26) : rng_.below(256));
    return text;
  }
  void put(const std::string& key, std::uint64_t value_bytes) {
    index_.put(key, {Revision(++now_), 0}, value_bytes);
    bytes_[key] += static_cast<std::int64_t>(key.size() + value_bytes);
  }
  void add_family() {
    const std::string separator = one_of({"/", "/", ":", ".", "-", "|", ""});
    std::string start = one_of({"", "/"});
    for (std::uint64_t depth = rng_.below(4); depth > 0; --depth) start += word() + separator;
    const std::string end = one_of<std::string>({"", "", separator + "state"});
    const std::uint64_t kind = rng_.below(4);
    const std::uint64_t max_value_bytes = one_of<std::uint64_t>({1, 100, 10'000});
    for (int keys = one_of({1, 20, 400, 4000}); keys > 0; --keys) {
      std::string key = start;
      put(key.append(id(kind)).append(end), rng_.below(max_value_bytes));
    }
  }
  void add_large_group() {
    large_group_ = one_of({"/", ""}) + id(2) + "-large" + one_of({"/", ":"});
    const auto all = static_cast<std::uint64_t>(bytes_below(""));
    const std::uint64_t keys = one_of<std::uint64_t>({1, 60, 3000});
    for (std::uint64_t i = 0; i < keys; ++i) put(large_group_ + id(0), 9 * all / keys + 1);
  }

  base::Rng rng_;
  Reclaimer reclaimer_;
  Index index_{reclaimer_};
  std::int64_t now_ = 1;
  std::map<std::string, std::int64_t> bytes_;
  std::string large_group_;
};

// Returns the size of the largest prefix below `prefix` that overlaps no group. It also checks that
// no key is in two groups.
std::int64_t largest_hidden(const DrawnKeySpace& space, const std::string& prefix,
                            const KeyGroups& found) {
  Prefixes named;
  Prefixes stems;
  for (const KeyGroup& group : found.groups) {
    named.insert(group.prefix);
    for (std::size_t size = 0; size < group.prefix.size(); ++size)
      stems.insert(group.prefix.substr(0, size));
  }
  EXPECT_EQ(named.size(), found.groups.size());
  for (const std::string& name : named) EXPECT_FALSE(stems.contains(name)) << name;
  std::map<std::string, std::int64_t> hidden;
  for (const auto& [key, bytes] : space.keys()) {
    if (!key.starts_with(prefix) || !longest_prefix_in(named, key).empty()) continue;
    std::size_t size = prefix.size() + 1;
    while (size <= key.size() && stems.contains(key.substr(0, size))) ++size;
    if (size <= key.size()) hidden[key.substr(0, size)] += bytes;
  }
  std::int64_t largest = 0;
  for (const auto& [name, bytes] : hidden) largest = std::max(largest, bytes);
  return largest;
}

void expect_naive_count(const DrawnKeySpace& space, const std::string& prefix,
                        const KeyGroups& found) {
  std::int64_t sum = found.others.bytes;
  for (const KeyGroup& group : found.groups) {
    EXPECT_TRUE(group.prefix.starts_with(prefix) && group.prefix != prefix) << group.prefix;
    EXPECT_EQ(group.bytes, space.bytes_below(group.prefix)) << group.prefix;
    sum += group.bytes;
  }
  EXPECT_EQ(sum, space.bytes_below(prefix));
  EXPECT_TRUE(std::ranges::is_sorted(found.groups, std::ranges::greater(), &KeyGroup::bytes));
  const std::int64_t smallest = found.groups.empty() ? 1 : found.groups.back().bytes;
  EXPECT_LT(largest_hidden(space, prefix, found), smallest);
}

TEST(KeyGroups, AgreesWithANaiveCountOfDrawnKeySpaces) {
  for (std::uint64_t seed = 1; seed <= 100 && !HasFailure(); ++seed) {
    const DrawnKeySpace space(seed);
    // It follows the largest group down to a single key, as an operator would.
    for (std::string prefix; !HasFailure();) {
      SCOPED_TRACE("seed " + std::to_string(seed) + ", below " + prefix);
      const KeyGroups found = groups_below(space.index(), prefix);
      expect_naive_count(space, prefix, found);
      if (found.groups.empty()) break;
      if (prefix.empty() && !space.large_group().empty()) {
        EXPECT_EQ(found.groups.front().prefix, space.large_group());
      }
      prefix = found.groups.front().prefix;
    }
  }
}

}  // namespace
}  // namespace etcd::mvcc
