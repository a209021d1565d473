#include "dns/client_endpoints.h"

#include <gtest/gtest.h>

#include <map>

namespace etcd::dns {
namespace {

NameService names_with(const std::map<std::string, std::vector<SrvRecord>>& services) {
  return {.look_up_srv = [services](const std::string& service,
                                    const std::string& domain) -> Result<std::vector<SrvRecord>> {
            const auto found = services.find(service + " " + domain);
            if (found == services.end())
              return fail(Errc::kNotExist, "lookup " + service + ": no such host");
            return found->second;
          },
          .resolve = {}};
}

std::vector<std::string> urls_of(const std::vector<ClientEndpoint>& endpoints) {
  std::vector<std::string> urls;
  for (const ClientEndpoint& endpoint : endpoints) urls.push_back(endpoint.url);
  return urls;
}

TEST(ClientEndpoints, ReturnsTlsEndpointsFirst) {
  const auto names = names_with({{"etcd-client x.org", {{.target = "a.x.org", .port = 1}}},
                                 {"etcd-client-ssl x.org", {{.target = "b.x.org", .port = 2}}}});
  EXPECT_EQ(urls_of(client_endpoints("x.org", "", names).value()),
            (std::vector<std::string>{"https://b.x.org:2", "http://a.x.org:1"}));
}

TEST(ClientEndpoints, AppendsTheSuffixToTheServices) {
  const auto names =
      names_with({{"etcd-client-ssl-dev x.org", {{.target = "b.x.org", .port = 2}}}});
  EXPECT_EQ(urls_of(client_endpoints("x.org", "dev", names).value()),
            std::vector<std::string>{"https://b.x.org:2"});
}

TEST(ClientEndpoints, FailsIfNeitherServiceExists) {
  EXPECT_EQ(describe(client_endpoints("x.org", "", names_with({})).error()),
            "dns lookup errors: lookup etcd-client-ssl: no such host and lookup etcd-client: no "
            "such host");
}

}  // namespace
}  // namespace etcd::dns
