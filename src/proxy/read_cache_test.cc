#include "proxy/read_cache.h"

#include <gtest/gtest.h>

#include <set>
#include <vector>

#include "base/rng.h"
#include "base/testing/allocated_bytes.h"

namespace etcd::proxy {
namespace {

using mvcc::KeyRange;

base::SharedBytes bytes(std::string text) {
  return base::SharedBytes(std::move(text));
}

TEST(ReadCache, EvictsTheLeastRecentlyUsedEntry) {
  ReadCache cache({.answers = 2});
  for (const char* request : {"a", "b"})
    cache.add(cache.begin_read(0), request, std::nullopt, bytes(request));
  EXPECT_NE(cache.find("a", 0), nullptr);
  cache.add(cache.begin_read(0), "c", std::nullopt, bytes("c"));
  EXPECT_EQ(cache.find("b", 0), nullptr);
  EXPECT_EQ(cache.find("a", 0)->view(), "a");
  EXPECT_EQ(cache.size(), 2u);
}

TEST(ReadCache, StaysWithinItsByteLimit) {
  ReadCache cache({.answers = 100, .bytes = 100});
  cache.add(cache.begin_read(0), "a", std::nullopt, bytes(std::string(60, 'x')));
  cache.add(cache.begin_read(0), "b", std::nullopt, bytes(std::string(60, 'x')));
  EXPECT_EQ(cache.find("a", 0), nullptr);
  cache.add(cache.begin_read(0), "c", std::nullopt, bytes(std::string(100, 'x')));
  EXPECT_EQ(cache.find("c", 0), nullptr);
  EXPECT_NE(cache.find("b", 0), nullptr);
}

TEST(ReadCache, ExpiresOldEntries) {
  ReadCache cache({.answers = 10, .bytes = 100, .age_ns = 5});
  cache.add(cache.begin_read(7), "a", std::nullopt, bytes("a"));
  EXPECT_NE(cache.find("a", 12), nullptr);
  EXPECT_EQ(cache.find("a", 13), nullptr);
  EXPECT_EQ(cache.size(), 0u);
}

TEST(ReadCache, IgnoresAReadThatOverlappedAWrite) {
  ReadCache cache({});
  const ReadCache::Ticket ticket = cache.begin_read(0);
  cache.drop(KeyRange::of("k", ""));
  cache.add(ticket, "of k", KeyRange::of("k", ""), bytes("old"));
  cache.add(ticket, "of j", KeyRange::of("j", ""), bytes("good"));
  EXPECT_EQ(cache.find("of k", 0), nullptr);
  EXPECT_NE(cache.find("of j", 0), nullptr);
}

TEST(ReadCache, ClearsAllEntriesAndReadsInFlight) {
  ReadCache cache({});
  const ReadCache::Ticket ticket = cache.begin_read(0);
  cache.add(ticket, "before", std::nullopt, bytes("old"));
  cache.clear();
  cache.add(ticket, "in flight", std::nullopt, bytes("old"));
  EXPECT_EQ(cache.size(), 0U);
  cache.add(cache.begin_read(0), "after", KeyRange::of("k", ""), bytes("new"));
  EXPECT_EQ(cache.size(), 1U);
}

KeyRange random_range(base::Rng& rng, std::string& begin, std::string& end) {
  begin = std::string(1, static_cast<char>('a' + rng.below(8)));
  switch (rng.below(4)) {
    case 0: end = std::string(1, '\0'); break;
    case 1: end = std::string(1, static_cast<char>('a' + rng.below(9))); break;
    default: end.clear();
  }
  return KeyRange::of(begin, end);
}

TEST(ReadCache, DropsOnlyTheEntriesThatAWriteAffects) {
  base::Rng rng(11);
  for (int round = 0; round < 300; ++round) {
    ReadCache cache({});
    std::vector<std::set<char>> keys;  // Each entry depends on these keys.
    std::string begin, end;
    const auto letters = [](const KeyRange& range) {
      std::set<char> all;
      for (char letter = 'a'; letter < 'j'; ++letter) {
        if (range.contains({&letter, 1})) all.insert(letter);
      }
      return all;
    };
    for (int i = 0; i < 20; ++i) {
      const KeyRange range = random_range(rng, begin, end);
      keys.push_back(letters(range));
      cache.add(cache.begin_read(0), std::to_string(i), range, bytes("x"));
    }
    const KeyRange written = random_range(rng, begin, end);
    cache.drop(written);
    for (int i = 0; i < 20; ++i) {
      bool meets = false;
      for (const char letter : letters(written))
        meets = meets || keys[static_cast<std::size_t>(i)].count(letter) > 0;
      if (meets) {
        EXPECT_EQ(cache.find(std::to_string(i), 0), nullptr) << round << " " << i;
      } else if (!keys[static_cast<std::size_t>(i)].empty()) {
        EXPECT_NE(cache.find(std::to_string(i), 0), nullptr) << round << " " << i;
      }
    }
  }
}

TEST(ReadCache, ForgetsLargeWrittenKeysButNotTheirEffect) {
  for (const std::size_t size : {50'000U, 3'000'000U}) {
    ReadCache cache({});
    const std::string key(size, 'k');
    const ReadCache::Ticket ticket = cache.begin_read(0);
    const std::size_t before = base::allocated_bytes();
    for (int i = 0; i < 200; ++i) cache.drop(KeyRange::of(key, ""));
    EXPECT_LT(base::allocated_bytes(), before + 2'500'000);
    cache.add(ticket, "read", KeyRange::of(key, ""), bytes("old"));
    EXPECT_EQ(cache.find("read", 0), nullptr);
    cache.add(cache.begin_read(0), "read", KeyRange::of(key, ""), bytes("new"));
    EXPECT_NE(cache.find("read", 0), nullptr);
  }
}

}  // namespace
}  // namespace etcd::proxy
