#include "trace/tracer.h"

#include <gtest/gtest.h>

#include <set>

#include "trace/otlp.h"
#include "trace/trace_parent.h"

namespace etcd::trace {
namespace {

constexpr std::string_view kIds = "-0102030405060708090a0b0c0d0e0f10-00000000000000ff-";

std::string parent_text(std::string_view version, std::string_view flags) {
  return std::string(version).append(kIds).append(flags);
}

TEST(TraceParent, RejectsMalformedText) {
  EXPECT_TRUE(parse_trace_parent(parent_text("00", "01")));
  EXPECT_TRUE(parse_trace_parent(parent_text("01", "01-more")));
  for (const std::string& text :
       {std::string(), parent_text("ff", "01"), parent_text("00", "01-more"),
        parent_text("01", "01x"), parent_text("00", "0A"), parent_text("00", "1"),
        "00-" + std::string(32, '0') + "-00000000000000ff-01",
        "00-" + std::string(32, '1') + "-0000000000000000-01"}) {
    EXPECT_FALSE(parse_trace_parent(text)) << text;
  }
}

TEST(Tracer, FollowsTheCallersDecisionAtAnyRate) {
  const auto context = Tracer({}).sample({1, parent_text("00", "01"), "a=b"});
  ASSERT_TRUE(context);
  EXPECT_EQ(context->trace, (TraceId{0x0102030405060708, 0x090a0b0c0d0e0f10}));
  EXPECT_EQ(context->parent, 0xffU);
  EXPECT_EQ(context->state, "a=b");
  EXPECT_FALSE(Tracer({}).sample({1, "malformed"}));
  EXPECT_FALSE(Tracer({.samples_per_million = 1'000'000}).sample({1, parent_text("00", "00")}));
}

TEST(Tracer, SamplesAtItsRateAndGivesACallTheSameIdsAgain) {
  const Tracer tracer({.samples_per_million = 100'000, .seed = 7});
  std::set<std::uint64_t> ids;
  for (std::uint64_t number = 0; number < 20'000; ++number) {
    const auto context = tracer.sample({number});
    if (!context) continue;
    ASSERT_EQ(tracer.sample({number})->id, context->id);
    ASSERT_TRUE(ids.insert(context->id).second);
  }
  EXPECT_NEAR(static_cast<double>(ids.size()), 2'000, 200);
}

TEST(Tracer, DropsAndCountsSpansThatNobodyTakes) {
  base::Metrics metrics;
  int wakeups = 0;
  Tracer tracer({.dropped = metrics.counter("dropped", ""), .on_full_batch = [&] { ++wakeups; }});
  for (std::size_t i = 0; i < kMaxWaitingSpans + 5; ++i) tracer.add({.name = std::to_string(i)});
  EXPECT_NE(metrics.text().find("\ndropped 5\n"), std::string::npos);
  EXPECT_EQ(wakeups, 1);
  EXPECT_EQ(tracer.take_batch().size(), kSpansInBatch);
  EXPECT_EQ(tracer.take_batch().front().name, std::to_string(kSpansInBatch));
}

TEST(Otlp, EscapesTextThatIsNotUtf8) {
  const std::string request = encode_spans({}, {{.attributes = {{"key", std::string("a\xff")}}}});
  EXPECT_NE(request.find(R"("a\xff")"), std::string::npos);
}

}  // namespace
}  // namespace etcd::trace
