#include "console/guard.h"

#include <gtest/gtest.h>

namespace etcd::console {
namespace {

rpc::HttpRequest visit(rpc::Peer peer, std::string host = "localhost:2379") {
  rpc::HttpRequest request;
  request.host = std::move(host);
  request.peer = std::make_shared<rpc::Peer>(std::move(peer));
  return request;
}

rpc::Peer peer_at(std::string address) {
  rpc::Peer peer;
  peer.address = std::move(address);
  return peer;
}

int visitor_status(const Access& access, const rpc::HttpRequest& request) {
  const auto refusal = refuse_visitor(access, request);
  return refusal ? refusal->status : 200;
}

bool admits_page(const Access& access, const rpc::HttpFields& fields) {
  rpc::HttpRequest request = visit(peer_at("127.0.0.1:1"));
  for (const auto& [name, value] : fields) request.headers.add(name, value);
  return !refuse_foreign_page(access, request);
}

TEST(Guard, ServesOnlyThisMachineByDefault) {
  for (const char* address : {"127.0.0.1:1", "127.8.9.10:1", "[::1]:1", "@"})
    EXPECT_EQ(visitor_status({}, visit(peer_at(address))), 200) << address;
  for (const char* address : {"10.0.0.127:1", "12.7.0.1:1", "[::11]:1", "[fe80::1]:1", ""}) {
    EXPECT_EQ(visitor_status({}, visit(peer_at(address))), 403) << address;
    EXPECT_EQ(visitor_status({.is_local_only = false}, visit(peer_at(address))), 200) << address;
  }
}

TEST(Guard, RefusesClientCertificates) {
  rpc::Peer peer = peer_at("127.0.0.1:1");
  peer.is_secure = true;
  for (const char* name : {"root", ""}) {
    peer.verified_common_name = name;
    const auto refusal = refuse_visitor({.is_local_only = false}, visit(peer));
    ASSERT_TRUE(refusal);
    EXPECT_NE(refusal->body.flatten().find("etcdctl console"), std::string::npos);
  }
}

TEST(Guard, RefusesUnknownHostNamesWithoutTls) {
  const Access access{.host_names = {"*", "Etcd-1"}};
  rpc::Peer peer = peer_at("127.0.0.1:1");
  for (const char* host :
       {"localhost", "LOCALHOST:1", "10.0.0.1:1", "[::1]:1", "[::1]", "etcd-1:1"})
    EXPECT_EQ(visitor_status(access, visit(peer, host)), 200) << host;
  for (const char* host : {"other.test", "localhost.test:1", "127.0.0.1.test", "etcd-10", "*", ""})
    EXPECT_EQ(visitor_status(access, visit(peer, host)), 421) << host;
  peer.is_secure = true;
  EXPECT_EQ(visitor_status(access, visit(peer, "other.test")), 200);
}

TEST(Guard, RequiresItsOwnField) {
  EXPECT_TRUE(admits_page({}, {{"x-etcd-console", "1"}}));
  EXPECT_FALSE(admits_page({}, {}));
}

TEST(Guard, RefusesOtherOrigins) {
  for (const char* origin : {"http://localhost:2379", "https://localhost:2379"})
    EXPECT_TRUE(admits_page({}, {{"x-etcd-console", "1"}, {"origin", origin}})) << origin;
  for (const char* origin : {"null", "http://localhost", "http://localhost:23790", "http://a.test"})
    EXPECT_FALSE(admits_page({}, {{"x-etcd-console", "1"}, {"origin", origin}})) << origin;
}

TEST(Guard, RequiresTheWholeSecret) {
  const Access access{.secret = "abcd"};
  EXPECT_TRUE(admits_page(access, {{"x-etcd-console", "abcd"}}));
  for (const char* given : {"1", "abc", "abcde", "xbcd", "abcx"})
    EXPECT_FALSE(admits_page(access, {{"x-etcd-console", given}})) << given;
}

TEST(Guard, AllowsOnlyListedMethods) {
  EXPECT_EQ(allowed_method("KV/Range"), "/etcdserverpb.KV/Range");
  for (const char* name : {"KV/Put", "KV/Txn", "Maintenance/Alarm", "KV/RangeStream", "Range", ""})
    EXPECT_FALSE(allowed_method(name)) << name;
}

TEST(Guard, PassesOnOnlyKnownParameters) {
  rpc::HttpRequest request;
  request.query = "list=follow&member=1&key=%0d%0a%26&key=second";
  EXPECT_EQ(allowed_page("deleted", request)->target(),
            "/debug/requests?list=deleted&key=%0D%0A%26");
  EXPECT_EQ(allowed_page("metrics", {})->target(), "/metrics");
  for (const char* name : {"follow", "debug/vars", "../v3/kv/put", ""})
    EXPECT_FALSE(allowed_page(name, request)) << name;
}

}  // namespace
}  // namespace etcd::console
