#include "rpc/fetch.h"

#include <gtest/gtest.h>

#include <vector>

namespace etcd::rpc {
namespace {

TEST(Fetch, GathersABodyUpToItsLimitAndEndsOnce) {
  for (const std::size_t limit : {3U, 4U}) {
    Fetched response;
    std::vector<bool> outcomes;
    ClientEvents events =
        fetch(response, limit, [&](const Status& end) { outcomes.push_back(end.has_value()); });
    events.on_head(404, {});
    events.on_body("ab");
    events.on_body("cd");
    events.on_end({});
    EXPECT_EQ(outcomes, std::vector{limit == 4});
    EXPECT_EQ(response.status, 404);
    EXPECT_EQ(response.body, limit == 4 ? "abcd" : "ab");
  }
}

}  // namespace
}  // namespace etcd::rpc
