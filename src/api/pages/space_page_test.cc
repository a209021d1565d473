#include <gtest/gtest.h>

#include "api/testing/api_rig.h"
#include "api/testing/auth_world.h"

namespace etcd::api {
namespace {

using testing::ApiRig;

class SpacePageTest : public ::testing::Test {
 protected:
  SpacePageTest() {
    for (int i = 0; i < 3; ++i) put("/registry/pods/default/" + std::to_string(i), 10'000);
    put("/registry/leases/one", 10);
  }
  void put(const std::string& key, std::size_t bytes) {
    rig_.node.store.put(key, std::string(bytes, 'v'));
  }
  std::string get(const std::string& target) { return rig_.http("GET", target); }
  static bool has(const std::string& answer, const std::string& text) {
    return answer.find(text) != std::string::npos;
  }

  ApiRig rig_;
};

TEST_F(SpacePageTest, ListsTheLargestPrefixFirst) {
  const std::string answer = get("/debug/space");
  EXPECT_TRUE(answer.starts_with("HTTP/1.1 200 OK")) << answer;
  const std::size_t pods = answer.find("  /registry/pods/\n");
  ASSERT_NE(pods, std::string::npos) << answer;
  EXPECT_LT(pods, answer.find("  /registry/leases/\n"));
}

TEST_F(SpacePageTest, ListsOneLevelBelowAPrefixInJson) {
  const std::string answer = get("/debug/space?prefix=%2Fregistry%2Fpods%2F&format=json");
  EXPECT_TRUE(has(answer, R"({"prefix":"/registry/pods/","groups":[)")) << answer;
  EXPECT_TRUE(has(answer, R"({"prefix":"/registry/pods/default/","keys":3,"revisions":3,)"));
}

TEST_F(SpacePageTest, RefusesUnknownFormatsAndMethods) {
  EXPECT_TRUE(get("/debug/space?format=xml").starts_with("HTTP/1.1 400"));
  const std::string answer =
      rig_.http("POST", "/debug/space", "Host: localhost\r\nContent-Length: 0\r\n");
  EXPECT_TRUE(answer.starts_with("HTTP/1.1 405")) << answer;
}

TEST_F(SpacePageTest, IsNotOnTheMetricsPort) {
  const std::string answer = rig_.http("GET", "/debug/space", "Host: localhost\r\n", true);
  EXPECT_TRUE(answer.starts_with("HTTP/1.1 404")) << answer;
}

TEST_F(SpacePageTest, ShowsKeysToARootAloneOnceAuthIsEnabled) {
  const testing::AuthWorld users(rig_);
  const auto status = [&](const std::string& token) {
    const std::string fields = "Host: localhost\r\nAuthorization: " + token + "\r\n";
    return rig_.http("GET", "/debug/space", fields).substr(9, 3);
  };
  EXPECT_EQ(get("/debug/space").substr(9, 3), "403");
  EXPECT_EQ(status("wrong.5"), "403");
  EXPECT_EQ(status("keeper.5"), "403");
  EXPECT_EQ(status("root.5"), "200");
  EXPECT_EQ(status("Bearer root.5"), "200");
  EXPECT_FALSE(has(get("/metrics"), "/registry/"));
}

TEST(SpacePage, KnowsUsersByTheirCertificates) {
  for (const bool counts : {true, false}) {
    Options options;
    options.client_cert_auth = counts;
    ApiRig rig(std::move(options));
    const testing::AuthWorld users(rig);
    const auto status = [&](const std::string& name, const std::string& fields = "") {
      rig.certificate_name = name;
      return rig.http("GET", "/debug/space", "Host: localhost\r\n" + fields).substr(9, 3);
    };
    EXPECT_EQ(status("root"), counts ? "200" : "403");
    EXPECT_EQ(status("certified"), "403");
    EXPECT_EQ(status("nobody"), "403");
    EXPECT_EQ(status(""), "403");
    // A token counts more than the certificate.
    EXPECT_EQ(status("root", "Authorization: keeper.5\r\n"), "403");
    EXPECT_EQ(status("certified", "Authorization: root.5\r\n"), "200");
  }
}

TEST_F(SpacePageTest, NamesPrefixesInMetrics) {
  for (const char* kind : {"jobs", "nodes"}) {
    put(std::string("/registry/") + kind + "/one", 10'000);
  }
  const std::string metrics = get("/metrics");
  EXPECT_TRUE(has(metrics, "etcdpp_prefix_keys{prefix=\"/registry/pods/\"} 3\n"));
  // Less than a hundredth of the bytes.
  EXPECT_TRUE(has(metrics, "etcdpp_prefix_keys{prefix=\"other\"} 1\n"));
  EXPECT_FALSE(has(metrics, "prefix=\"/registry/leases/\""));
}

TEST_F(SpacePageTest, NamesTheSamePrefixesInMetricsAsOnThePage) {
  for (int i = 0; i < 300; ++i) {
    const std::string id = std::to_string(i);
    for (const std::string& key : {"session:" + id, "/jobs/" + id + "/state", "/blobs/b" + id}) {
      put(key, 100);
      mvcc::PrefixWrites::Counts counts;
      mvcc::count_write(counts, key, 100);
      rig_.node.view()->writes().add(counts);
    }
  }
  const std::string page = get("/debug/space");
  const std::string metrics = get("/metrics");
  for (const std::string prefix : {"session:", "/jobs/", "/blobs/"}) {
    EXPECT_TRUE(has(page, "  " + prefix + "\n")) << page;
    EXPECT_TRUE(has(metrics, "prefix_keys{prefix=\"" + prefix + "\"} 300\n")) << prefix;
    EXPECT_TRUE(has(metrics, "prefix_writes_total{prefix=\"" + prefix + "\"} 300\n")) << prefix;
  }
}

TEST_F(SpacePageTest, CountsAKeyForTheLongestOfItsLabels) {
  put("/app/config/a", 10'000);
  (void)get("/metrics");
  for (const char* key : {"/app/1", "/app/2"}) put(key, 100'000);
  const std::string metrics = get("/metrics");
  EXPECT_TRUE(has(metrics, "prefix_keys{prefix=\"/app/\"} 2\n"));
  EXPECT_TRUE(has(metrics, "prefix_keys{prefix=\"/app/config/\"} 1\n"));
  EXPECT_TRUE(has(metrics, "prefix_keys{prefix=\"other\"} 0\n"));
}

TEST_F(SpacePageTest, NamesPrefixesOnlyToRootOnceAuthIsEnabled) {
  put("/registry/jobs/one", 10'000);
  EXPECT_TRUE(has(get("/metrics"), "prefix=\"/registry/"));
  const testing::AuthWorld users(rig_);
  const std::string metrics = get("/metrics");
  EXPECT_TRUE(has(metrics, "etcdpp_prefix_keys{prefix=\"other\"}"));
  EXPECT_FALSE(has(metrics, "/registry/"));
  const auto names_prefixes = [&](const std::string& fields) {
    return has(rig_.http("GET", "/metrics", "Host: localhost\r\n" + fields), "/registry/");
  };
  EXPECT_FALSE(names_prefixes("Authorization: keeper.5\r\n"));
  EXPECT_TRUE(names_prefixes("Authorization: root.5\r\n"));
  EXPECT_FALSE(names_prefixes("Authorization: root.5\r\nOrigin: http://other.example\r\n"));
}

TEST_F(SpacePageTest, ShowsOnlyTotalsOnTheMetricsPort) {
  rig_.node.view()->writes().add({{"/app/new/", {7, 7}}});
  EXPECT_TRUE(has(get("/metrics"), "prefix_writes_total{prefix=\"/app/new/\"} 7\n"));
  const std::string metrics = rig_.http("GET", "/metrics", "Host: localhost\r\n", true);
  EXPECT_TRUE(has(metrics, "etcdpp_prefix_keys{prefix=\"other\"} 4\n"));
  EXPECT_TRUE(has(metrics, "prefix_writes_total{prefix=\"other\"} 7\n"));
  EXPECT_FALSE(has(metrics, "prefix=\"/"));
}

// In a new cluster, many prefixes have a hundredth of the little that there is.
TEST_F(SpacePageTest, NamesTheLargestPrefixesHoweverManyHaveANameBefore) {
  for (int i = 0; i < 60; ++i) put("/registry/kind" + std::to_string(i) + "/one", 1000);
  (void)get("/metrics");
  for (const char* kind : {"events", "reports", "secrets"}) {
    put(std::string("/registry/") + kind + "/one", 1'000'000);
  }
  const std::string metrics = get("/metrics");
  for (const char* kind : {"events", "reports", "secrets"}) {
    const std::string name = std::string("/registry/") + kind + "/";
    EXPECT_TRUE(has(metrics, "etcdpp_prefix_keys{prefix=\"" + name + "\"} 1\n")) << kind;
  }
}

TEST_F(SpacePageTest, ReplacesIdlePrefixesAndCountsEachWriteOnce) {
  const auto scrape_after = [&](const mvcc::PrefixWrites::Counts& counts) {
    rig_.node.view()->writes().add(counts);
    rig_.clock.now_ns += 10'000'000'000;
    return get("/metrics");
  };
  for (int i = 0; i < 110; ++i) scrape_after({{"/job/" + std::to_string(i) + "/", {100'000, 0}}});
  std::string metrics = scrape_after({{"/app/new/", {1000, 0}}, {"/job/0/", {1, 0}}});
  EXPECT_TRUE(has(metrics, "prefix_writes_total{prefix=\"/app/new/\"} 1000\n"));
  EXPECT_TRUE(has(metrics, "prefix=\"/registry/pods/\"")) << "a large prefix needs no writes";
  EXPECT_FALSE(has(metrics, "/job/0/"));

  metrics = scrape_after({{"/job/0/", {5, 0}}});
  EXPECT_TRUE(has(metrics, "prefix_writes_total{prefix=\"/job/0/\"} 5\n"));
  EXPECT_TRUE(has(metrics, "prefix_writes_total{prefix=\"other\"} 1\n"));
}

TEST_F(SpacePageTest, NamesTheMostWrittenPrefixAlthoughLargePrefixesHaveAllPlaces) {
  for (int i = 0; i < 60; ++i) put("/registry/kind" + std::to_string(i) + "/one", 1000);
  (void)get("/metrics");
  rig_.node.view()->writes().add({{"/app/new/", {7, 7}}});
  EXPECT_TRUE(has(get("/metrics"), "prefix_writes_total{prefix=\"/app/new/\"} 7\n"));
}

}  // namespace
}  // namespace etcd::api
