#include "rpc/proxy_choice.h"

#include <gtest/gtest.h>

#include <map>

namespace etcd::rpc {
namespace {

using ProxyVariables = std::map<std::string, std::string>;

std::string chosen(const ProxyVariables& variables, const std::string& address,
                   ProxyChoice::Scheme scheme = ProxyChoice::Scheme::kHttps) {
  const auto choice = ProxyChoice::from_environment([&](const char* name) {
    return variables.contains(name) ? variables.at(name).c_str() : nullptr;
  });
  const auto proxy = choice.choose(scheme, address);
  if (!proxy) return proxy.error().detail;
  if (!*proxy) return choice.warning(scheme).empty() ? "direct" : choice.warning(scheme);
  return (*proxy)->address + ((*proxy)->authorization.empty() ? "" : " " + (*proxy)->authorization);
}

bool is_exempt(const std::string& no_proxy, const std::string& address) {
  return chosen({{"HTTPS_PROXY", "p:1"}, {"no_proxy", no_proxy}}, address) == "direct";
}

TEST(ProxyChoice, ReadsTheVariableOfTheSchemeInBothSpellings) {
  EXPECT_EQ(chosen({}, "a:1"), "direct");
  EXPECT_EQ(chosen({{"HTTP_PROXY", "p:1"}}, "a:1"), "direct");
  EXPECT_EQ(chosen({{"http_proxy", "p:1"}}, "a:1", ProxyChoice::Scheme::kHttp), "p:1");
  EXPECT_EQ(chosen({{"HTTPS_PROXY", "http://p"}, {"https_proxy", "q:2"}}, "a:1"), "p:80");
  EXPECT_EQ(chosen({{"HTTPS_PROXY", ""}, {"https_proxy", "http://[::2]:2/"}}, "a:1"), "[::2]:2");
}

TEST(ProxyChoice, WarnsOfAnInvalidValueWithoutQuotingIt) {
  for (const char* value : {"http://p:port", "http://bob:p@secret/x@p:1", "http://bob:pa#ss@p:1",
                            "bob:123#x@p:1", "http://bob:123?x@p:1"}) {
    EXPECT_EQ(chosen({{"HTTPS_PROXY", value}}, "a:1"),
              "HTTPS_PROXY is not a valid URL and is ignored; special characters in a password "
              "need percent-encoding");
  }
}

TEST(ProxyChoice, TakesAnHttpsUrlForAPlainProxyOnlyForGrpc) {
  const ProxyVariables variables = {{"HTTPS_PROXY", "https://p:1"}};
  EXPECT_EQ(chosen(variables, "a:1", ProxyChoice::Scheme::kGrpc), "p:1");
  EXPECT_TRUE(chosen(variables, "a:1").ends_with("only http:// proxies are supported"));
}

TEST(ProxyChoice, DecodesCredentials) {
  EXPECT_EQ(chosen({{"HTTPS_PROXY", "http://ann:s%40t@p:1"}}, "a:1"), "p:1 Basic YW5uOnNAdA==");
  EXPECT_EQ(chosen({{"HTTPS_PROXY", "ann@p:1"}}, "a:1"), "p:1 Basic YW5uOg==");
}

TEST(ProxyChoice, RejectsAnotherSchemeOnlyWhereItWouldBeUsed) {
  const ProxyVariables socks = {{"HTTPS_PROXY", "socks5://ann:secret@p:1"}};
  EXPECT_EQ(chosen(socks, "a:1"),
            "HTTPS_PROXY has the scheme \"socks5\", but only http:// proxies are supported");
  EXPECT_EQ(chosen(socks, "127.0.0.1:1"), "direct");
}

TEST(ProxyChoice, ConnectsDirectlyToThisMachine) {
  for (const char* address : {"localhost:1", "127.9.9.9:1", "[::1]:1", "[::ffff:127.0.0.1]:1",
                              "0.0.0.0:1", "unix:socket", "a\r\nb:1"})
    EXPECT_TRUE(is_exempt("", address)) << address;
  EXPECT_FALSE(is_exempt("", "128.0.0.1:1"));
}

TEST(ProxyChoice, MatchesAddressesAndNetworks) {
  EXPECT_TRUE(is_exempt("x, 10.0.0.0/9 ,", "10.127.0.1:1"));
  EXPECT_FALSE(is_exempt("10.0.0.0/9", "10.128.0.1:1"));
  EXPECT_FALSE(is_exempt("10.0.0.0/33,::/0,.0.1", "10.0.0.1:1"));
  EXPECT_TRUE(is_exempt("fd00::/8", "[fd12::1]:1"));
  EXPECT_TRUE(is_exempt("fd00::1", "[fd00:0::1]:1"));
  EXPECT_TRUE(is_exempt("[fd00::1]:1", "[fd00::1]:1"));
  EXPECT_FALSE(is_exempt("10.0.0.1:2", "10.0.0.1:1"));
  EXPECT_TRUE(is_exempt("a,*", "10.0.0.1:1"));
}

TEST(ProxyChoice, MatchesDomains) {
  EXPECT_TRUE(is_exempt("Etcd.test", "etcd.TEST:1"));
  EXPECT_TRUE(is_exempt("etcd.test:1", "a.etcd.test:1"));
  EXPECT_FALSE(is_exempt("etcd.test:2", "a.etcd.test:1"));
  EXPECT_FALSE(is_exempt("etcd.test", "myetcd.test:1"));
  for (const char* below : {".etcd.test", "*.etcd.test"}) {
    EXPECT_TRUE(is_exempt(below, "a.etcd.test:1"));
    EXPECT_FALSE(is_exempt(below, "etcd.test:1"));
  }
}

}  // namespace
}  // namespace etcd::rpc
