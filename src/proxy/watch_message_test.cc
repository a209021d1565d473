#include "proxy/watch_message.h"

#include <gtest/gtest.h>

#include <string>

#include "client/encoding.h"

namespace etcd::proxy {
namespace {

std::string response_with(const std::vector<std::int64_t>& revisions) {
  client::WatchResponse response;
  response.header.revision = 9;
  for (const std::int64_t revision : revisions)
    response.events.emplace_back().kv.mod_revision = revision;
  return client::encode(response);
}

// Describes the responses for watch 7: "5 6 @9 more" has two events, and a fragment follows it.
std::vector<std::string> describe_responses(const EventBatch& batch, RevisionRange range) {
  std::vector<std::string> texts;
  for (const base::Rope& bytes : encode_events(batch, 7, range)) {
    client::WatchResponse response;
    EXPECT_TRUE(client::decode(bytes.flatten(), response));
    EXPECT_EQ(response.watch_id, 7);
    std::string& text = texts.emplace_back();
    for (const client::Event& event : response.events)
      text += std::to_string(event.kv.mod_revision) + " ";
    text += "@" + std::to_string(response.header.revision) + (response.fragment ? " more" : "");
  }
  return texts;
}

TEST(WatchMessage, EncodesARangeOfEventsInTheMembersFragments) {
  using Texts = std::vector<std::string>;
  const EventBatch batch = {parse_watch_message(response_with({5, 6})).value(),
                            parse_watch_message(response_with({6, 8})).value()};
  EXPECT_EQ(describe_responses(batch, {}), (Texts{"5 6 @9 more", "6 8 @9"}));
  EXPECT_EQ(describe_responses(batch, {.first = 6, .last = 7}), (Texts{"6 @7 more", "6 @7"}));
  EXPECT_EQ(describe_responses(batch, {.last = 5}), (Texts{"5 @5"}));
  EXPECT_EQ(describe_responses(batch, {.first = 7}), (Texts{"8 @9"}));
  EXPECT_EQ(describe_responses(batch, {.first = 8, .last = 5}), Texts());
}

TEST(WatchMessage, RejectsMalformedResponses) {
  const std::string good = response_with({5, 6});
  EXPECT_FALSE(parse_watch_message(good.substr(0, good.size() - 1)));
  EXPECT_FALSE(parse_watch_message(response_with({6, 5})));
  EXPECT_FALSE(parse_watch_message(response_with({0})));
}

}  // namespace
}  // namespace etcd::proxy
