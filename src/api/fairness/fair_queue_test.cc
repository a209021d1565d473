#include "api/fairness/fair_queue.h"

#include <gtest/gtest.h>

#include <string>

namespace etcd::api {
namespace {

using Letters = FairQueue<bool, char>;

// Upper-case letters have one key, and lower-case letters the other.
Letters queue_of_letters(const std::string& letters) {
  Letters queue;
  for (const char letter : letters) queue.push(letter < 'a', letter);
  return queue;
}

std::string drain_letters(Letters& queue) {
  std::string letters;
  while (const auto letter = queue.pop()) letters += *letter;
  return letters;
}

TEST(FairQueue, AlternatesBetweenKeys) {
  Letters queue = queue_of_letters("abcdAB");
  EXPECT_EQ(drain_letters(queue), "aAbBcd");
}

TEST(FairQueue, SkipsAKeyButNeverAnItem) {
  Letters queue = queue_of_letters("abAB");
  EXPECT_EQ(queue.pop_if([](char letter) { return letter == 'b'; }), std::nullopt);
  EXPECT_EQ(queue.pop_if([](char letter) { return letter != 'a'; }), 'A');
  EXPECT_EQ(queue.take_while([](char letter) { return letter != 'a'; }), std::list{'B'});
  EXPECT_EQ(drain_letters(queue), "ab");
}

}  // namespace
}  // namespace etcd::api
