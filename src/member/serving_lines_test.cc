#include "member/serving_lines.h"

#include <gtest/gtest.h>

#include "base/testing/kept_lines.h"

namespace etcd::member {
namespace {

TEST(ServingLines, TellOfTheQuotaAsEtcdDoes) {
  base::KeptLog log;
  const auto says = [&](std::int64_t quota, std::string_view text) {
    log.lines->text.clear();
    log_quota(quota, log.logger);
    return log.has(text);
  };
  const std::string name = R"("quota-name":"v3-applier","quota-size-bytes":)";
  EXPECT_TRUE(says(0, R"("msg":"enabled backend quota with default value",)" + name +
                          R"(2147483648,"quota-size":"2.1 GB"})"));
  EXPECT_TRUE(says(-1, R"("msg":"disabled backend quota",)" + name + "-1}"));
  EXPECT_TRUE(says(16'000'000, R"("msg":"enabled backend quota",)" + name +
                                   R"(16000000,"quota-size":"16 MB"})"));
  EXPECT_TRUE(says(9'000'000'000, R"("level":"warn")")) << log.text();
  EXPECT_TRUE(log.has(R"("msg":"quota exceeds the maximum value",)" + name +
                      R"(9000000000,"quota-size":"9.0 GB","quota-maximum-size-bytes":8589934592,)"
                      R"("quota-maximum-size":"8.6 GB"})"));
}

TEST(ServingLines, TellWhoServesWhere) {
  base::KeptLog log;
  log_serving(Config(), MemberId(0xa), log.logger);
  EXPECT_TRUE(
      log.has(R"("msg":"now serving peer/client/metrics","local-member-id":"a",)"
              R"("initial-advertise-peer-urls":["http://localhost:2380"],)"
              R"("listen-peer-urls":["http://localhost:2380"],)"
              R"("advertise-client-urls":["http://localhost:2379"],)"
              R"("listen-client-urls":["http://localhost:2379"],"listen-metrics-urls":[]})"))
      << log.text();
}

TEST(ServingLines, WarnOfLargeRequests) {
  base::KeptLog log;
  log_request_limit(10 * 1024 * 1024, log.logger);
  EXPECT_EQ(log.text(), "");
  log_request_limit(20 * 1024 * 1024, log.logger);
  EXPECT_TRUE(log.has(R"("msg":"exceeded recommended request limit","max-request-bytes":20971520,)"
                      R"("max-request-size":"21 MB")"));
}

}  // namespace
}  // namespace etcd::member
