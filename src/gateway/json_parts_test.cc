#include "gateway/json_parts.h"

#include <gtest/gtest.h>

#include "base/rng.h"
#include "proto/kv_service.pb.h"

namespace etcd::gateway {
namespace {

class TextSource final : public base::RopeSource {
 public:
  explicit TextSource(std::string text) : text_(std::move(text)) {}
  std::size_t size() const override { return text_.size(); }
  void append_next(std::size_t count, std::string& out) override {
    out.append(text_, 0, count);
    text_.erase(0, count);
  }

 private:
  std::string text_;
};

// Returns the joined text, or "error".
std::string join_parts(const MessageType& type, JsonParts parts, int& count) {
  std::string json;
  for (bool is_last = false; !is_last; ++count) {
    const JsonParts::Part part = parts.take();
    const auto text = part.to_json(type);
    if (!text) return "error";
    json += *text;
    is_last = part.is_last;
  }
  return json;
}

etcdserverpb::RangeResponse random_range_response(base::Rng& rng) {
  etcdserverpb::RangeResponse response;
  if (rng.one_in(2)) response.mutable_header()->set_revision(7);
  for (std::uint64_t left = rng.below(20); left > 0; --left)
    response.add_kvs()->set_value(std::string(rng.below(2) * rng.below(300), '['));
  response.set_more(rng.one_in(2));
  response.set_count(static_cast<std::int64_t>(rng.below(2)));
  return response;
}

TEST(JsonParts, JoinsToTheJsonOfTheWholeMessage) {
  const Messages messages;
  base::Rng rng(1);
  int parts = 0;
  for (int round = 0; round < 500; ++round) {
    etcdserverpb::TxnResponse txn;
    txn.set_succeeded(rng.one_in(2));
    for (std::uint64_t left = rng.below(5); left > 0; --left)
      *txn.add_responses()->mutable_response_range() = random_range_response(rng);
    const bool is_txn = rng.one_in(2);
    const MessageType& type =
        messages.of(is_txn ? "/etcdserverpb.KV/Txn" : "/etcdserverpb.KV/Range").response;
    const std::string encoded =
        is_txn ? txn.SerializeAsString() : random_range_response(rng).SerializeAsString();
    base::Rope message =
        rng.one_in(2) ? base::Rope(encoded) : base::Rope(std::make_unique<TextSource>(encoded));
    EXPECT_EQ(join_parts(type, JsonParts(std::move(message), 1 + rng.below(400)), parts),
              type.to_json(encoded).value_or("?"));
  }
  EXPECT_GT(parts, 1000);
}

TEST(JsonParts, RejectsFieldsOutOfOrderAndTruncatedMessages) {
  const Messages messages;
  const MessageType& type = messages.of("/etcdserverpb.KV/Range").response;
  const std::string kv = "\x12\x03\x0a\x01k";
  const std::string count = "\x20\x01";
  int parts = 0;
  for (const std::string& encoded : {count + kv + kv, kv + kv + kv.substr(0, 3)})
    EXPECT_EQ(join_parts(type, JsonParts(base::Rope(encoded), 1), parts), "error");
}

}  // namespace
}  // namespace etcd::gateway
