// /debug/clients, /debug/watches and the etcdpp_client_* metrics.
#include <gtest/gtest.h>

#include <string>

#include "api/metrics/client_metrics.h"
#include "api/testing/api_rig.h"
#include "api/testing/auth_world.h"
#include "api/watch/watches_page.h"
#include "base/json_reader.h"
#include "base/wire.h"
#include "proto/kv_service.pb.h"
#include "proto/watch.pb.h"

namespace etcd::api {
namespace {

using testing::AuthWorld;

class ClientsPageTest : public ::testing::Test {
 protected:
  static bool has(const std::string& text, std::string_view part) {
    return text.find(part) != std::string::npos;
  }
  static std::string range_of(const std::string& key) {
    etcdserverpb::RangeRequest request;
    request.set_key(key);
    return request.SerializeAsString();
  }

  std::string get(const std::string& target, const std::string& token = "root.5") {
    return rig_.http("GET", target, "Host: localhost\r\nAuthorization: " + token + "\r\n");
  }
  // Returns the body, and expects that it is valid JSON in UTF-8.
  std::string json_of(const std::string& target) {
    const std::string answer = get(target);
    const std::string body = answer.substr(answer.find("\r\n\r\n") + 4);
    EXPECT_TRUE(base::JsonReader::parse(body) && base::is_utf8(body)) << answer;
    return body;
  }
  std::int32_t watch(const std::string& key, const std::string& range_end, int count) {
    etcdserverpb::WatchRequest request;
    request.mutable_create_request()->set_key(key);
    request.mutable_create_request()->set_range_end(range_end);
    std::string messages;
    for (int i = 0; i < count; ++i) messages += rpc::testing::framed(request.SerializeAsString());
    const std::int32_t stream = rig_.client().open_call("/etcdserverpb.Watch/Watch");
    rig_.client().send(stream, messages, false);
    rig_.settle();
    return stream;
  }

  testing::ApiRig rig_;
};

TEST_F(ClientsPageTest, CountsTheCallsOfThreeUsersOnOneConnection) {
  const AuthWorld users(rig_);
  for (int i = 0; i < 6; ++i) {
    rig_.call("KV/Range", range_of("k"), AuthWorld::as("root"));
    if (i < 4) rig_.call("KV/Range", range_of("k"), AuthWorld::as("keeper"));
    if (i < 3) rig_.call("KV/Range", range_of("k"), AuthWorld::as("weak"));
    if (i < 2) rig_.call("KV/Range", range_of("k"), AuthWorld::as("forged"));
  }
  const std::string page = json_of("/debug/clients");
  EXPECT_TRUE(has(page, R"({"client":"root@unix","name":"root","host":"unix","connections":1,)"
                        R"("total":{"requests":6,"errors":0,"bytes_received":18,)"))
      << page;
  EXPECT_TRUE(
      has(page, R"("keeper","host":"unix","connections":0,"total":{"requests":4,"errors":0)"));
  EXPECT_TRUE(
      has(page, R"("weak","host":"unix","connections":0,"total":{"requests":3,"errors":3)"));
  EXPECT_TRUE(has(page, R"("name":"","host":"unix","connections":1,"total":{"requests":2,)"));
  EXPECT_TRUE(has(page, R"("methods":{"KV/Range":6})"));
  EXPECT_FALSE(has(page, "forged") || has(page, "root.5"));
}

TEST_F(ClientsPageTest, ShowsKeysAsTextAndNoValues) {
  etcdserverpb::PutRequest put;
  put.set_key("/a/b/\x1b[2J\xff\n" + std::string(100'000, 'k'));
  put.set_value("swordfish");
  rig_.begin("KV/Put", put.SerializeAsString());
  const std::string page = json_of("/debug/clients");
  EXPECT_TRUE(has(page, R"({"client":"unix","method":"Put","prefix":"/a/b/","calls":1,)")) << page;
  EXPECT_TRUE(has(page, R"({"key":"/a/b/\\x1b[2J\\xff\\nkkk)")) << page;
  EXPECT_LT(page.size(), 2000U);
  EXPECT_FALSE(has(page, "swordfish"));
}

TEST_F(ClientsPageTest, ServesPrivatePagesToRootOnlyAndWithoutCors) {
  const AuthWorld users(rig_);
  for (const char* page : {"/debug/clients", "/debug/watches", "/debug/space"}) {
    EXPECT_EQ(get(page).substr(9, 3), "200") << page;
    EXPECT_EQ(get(page, "keeper.5").substr(9, 3), "403") << page;
    EXPECT_EQ(rig_.http("GET", page).substr(9, 3), "403") << page;
    EXPECT_EQ(rig_.http("POST", page).substr(9, 3), "405") << page;
    EXPECT_EQ(rig_.http("GET", page, "Host: h\r\n", /*metrics_port=*/true).substr(9, 3), "404");
    EXPECT_FALSE(has(get(page) + rig_.http("OPTIONS", page), "Access-Control")) << page;
  }
}

TEST_F(ClientsPageTest, ListsAWatchWhoseClientHasStoppedReadingFirst) {
  rig_.read_by_hand();
  watch("quiet", "", 1);
  watch("big/", "big0", 1);
  for (int i = 0; i < 40; ++i) {
    rig_.node.store.put("big/\x07", std::string(100'000, 'v'));
    rig_.node.signals.published();
    rig_.settle();
  }
  rig_.pass(2 * rpc::kSecond);
  const std::string page = json_of("/debug/watches");
  EXPECT_TRUE(page.starts_with(R"({"count":2,"behind":1,"watches":[{"client":"unix","port":0,)"
                               R"("key":"big/","range_end":"big0","revisions_behind":2)"))
      << page;
  EXPECT_TRUE(page.ends_with(R"("stopped_reading":true},{"client":"unix","port":0,"key":"quiet",)"
                             R"("range_end":"","revisions_behind":0,"unsent_bytes":0,)"
                             "\"stopped_reading\":false}]}\n"))
      << page;
}

TEST_F(ClientsPageTest, CountsWatchesOverSeveralPassesAndListsAHundred) {
  watch("a", "", static_cast<int>(kWatchesPerPass) + 500);
  watch("b", "", 500);
  const auto page = base::JsonReader::parse(json_of("/debug/watches"));
  std::uint64_t count = 0;
  ASSERT_TRUE(page && page->read("count", count));
  EXPECT_EQ(count, kWatchesPerPass + 1000);
  EXPECT_EQ(page->objects("watches")->size(), kMaxRowsOfWatchesPage);
}

TEST_F(ClientsPageTest, NamesClientsInMetricsOnlyToACallerThatMayReadAllKeys) {
  for (int i = 0; i < 3; ++i) rig_.call("KV/Range", range_of("k"));
  std::string metrics = get("/metrics");
  EXPECT_TRUE(has(metrics, "etcdpp_client_requests_total{client=\"unix\"} 3\n")) << metrics;
  EXPECT_TRUE(has(metrics, "etcdpp_client_requests_total{client=\"other\"} 0\n"));
  EXPECT_TRUE(has(metrics, "etcdpp_loop_pass_seconds_count "));
  const AuthWorld users(rig_);
  for (int i = 0; i < 5; ++i) rig_.call("KV/Range", range_of("k"), AuthWorld::as("keeper"));
  EXPECT_TRUE(has(get("/metrics"), "etcdpp_client_requests_total{client=\"keeper@unix\"} 5\n"));
  const std::string as_root = "Host: localhost\r\nAuthorization: root.5\r\n";
  for (const std::string& page :
       {get("/metrics", "keeper.5"), rig_.http("GET", "/metrics", as_root, true)}) {
    EXPECT_TRUE(has(page, "etcdpp_client_requests_total{client=\"other\"} 8\n"));
    EXPECT_FALSE(has(page, "keeper"));
    EXPECT_FALSE(has(page, "client=\"unix\""));
  }
}

TEST(ClientMetrics, NamesTwentyClientsAtMostAndOnlyAsText) {
  base::Metrics metrics;
  ClientMetrics clients(metrics);
  rpc::ClientsUsage usage;
  for (int i = 0; i < 30; ++i) {
    const rpc::Client client = rpc::Client::of("\xff\n" + std::to_string(i), "h");
    usage.clients[client.id] = {.client = client,
                                .total = {.requests = 10},
                                .rate = {.requests = 1, .busy_ns = static_cast<double>(i)}};
  }
  clients.name_busy_clients(usage, {});
  clients.update(usage);
  usage.clients.clear();
  usage.others.requests = 301;
  clients.update(usage);
  const std::string text = metrics.text();
  EXPECT_TRUE(base::is_utf8(text));
  EXPECT_NE(text.find(R"(requests_total{client="\\xff\\n29@h"} 10)"), std::string::npos) << text;
  EXPECT_NE(text.find("requests_total{client=\"other\"} 101\n"), std::string::npos) << text;
}

TEST(ClientMetrics, ReplacesIdleClientsAndCountsEachRequestOnce) {
  base::Metrics metrics;
  ClientMetrics clients(metrics);
  rpc::ClientsUsage usage;
  std::chrono::minutes now(0);
  const auto scrape_after_ten_requests = [&](int number, double rate) {
    const rpc::Client client = rpc::Client::of(std::to_string(number), "h");
    rpc::ClientUsage& account = usage.clients[client.id];
    account.client = client;
    account.total.requests += 10;
    account.rate.requests = rate;
    clients.name_busy_clients(usage, ++now);
    clients.update(usage);
    account.rate = {};
  };
  const auto shows = [&](const std::string& text) {
    return metrics.text().find(text) != std::string::npos;
  };
  for (int number = 0; number < 20; ++number) scrape_after_ten_requests(number, 1);
  scrape_after_ten_requests(0, 0);
  scrape_after_ten_requests(20, 1);
  EXPECT_TRUE(shows("requests_total{client=\"20@h\"} 10\n"));
  EXPECT_TRUE(shows("requests_total{client=\"0@h\"} 20\n"));
  EXPECT_FALSE(shows("\"1@h\""));
  EXPECT_TRUE(shows("requests_total{client=\"other\"} 0\n"));

  scrape_after_ten_requests(1, 0);
  scrape_after_ten_requests(1, 1);
  EXPECT_TRUE(shows("requests_total{client=\"1@h\"} 10\n"));
  EXPECT_TRUE(shows("requests_total{client=\"other\"} 10\n"));
}

}  // namespace
}  // namespace etcd::api
