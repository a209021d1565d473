// Requests of a store whose environment names a forward proxy.
#include "s3/testing/fixture.h"

namespace etcd::s3::testing {
namespace {

class StoreBehindProxyTest : public Fixture {
 protected:
  static rpc::HttpResponse respond(const std::string& body) { return {.body = base::Rope(body)}; }

  StoreBehindProxyTest() { variables_["http_proxy"] = "ann:secret@127.0.0.1:" + proxy_.port(); }

  RecordingServer proxy_{[](const rpc::HttpRequest&) { return respond("through the proxy"); }};
  RecordingServer direct_{[](const rpc::HttpRequest&) { return respond("direct"); }};
  const std::string storage_url_ = "http://storage.test:" + direct_.port();
};

TEST_F(StoreBehindProxyTest, UsesTheProxyUnlessTheStorageIsExempt) {
  set_keys();
  open(storage_url_);
  EXPECT_EQ(store_->get("x").value_or("failed"), "through the proxy");
  EXPECT_EQ(proxy_.last().host, "storage.test:" + direct_.port());
  EXPECT_EQ(proxy_.last().header("proxy-authorization"), "Basic YW5uOnNlY3JldA==");
  variables_["NO_PROXY"] = ".test";
  open(storage_url_);
  EXPECT_EQ(store_->get("x").value_or("failed"), "direct");
  EXPECT_EQ(direct_.last().header("proxy-authorization"), "");
}

TEST_F(StoreBehindProxyTest, AsksTheInstanceMetadataServiceDirectly) {
  RecordingServer service([](const rpc::HttpRequest& request) {
    if (!request.path.ends_with("/role")) return respond("role");
    return respond(R"({"AccessKeyId":"K","SecretAccessKey":"s","Token":"t"})");
  });
  variables_["AWS_EC2_METADATA_SERVICE_ENDPOINT"] = "http://metadata.test:" + service.port();
  open(storage_url_, "&instance-role=true");
  EXPECT_EQ(store_->get("x").value_or("failed"), "through the proxy");
  EXPECT_EQ(service.count(), 3U);
}

}  // namespace
}  // namespace etcd::s3::testing
