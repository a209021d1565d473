#include "member/initial_members.h"

#include <gtest/gtest.h>

#include <map>

namespace etcd::member {
namespace {

// Knows these hosts, and of each service in the DNS the records that the test puts there.
struct KnownNames {
  std::map<std::string, std::string> hosts = {};
  std::map<std::string, std::vector<SrvRecord>> services = {};

  NameService service() const {
    return {.look_up_srv = [this](const std::string& service, const std::string&) -> Result<std::vector<SrvRecord>> {
              const auto found = services.find(service);
              if (found == services.end()) return fail(Errc::kNotExist, "no such host");
              return found->second;
            },
            .resolve = [this](const std::string& place) -> Result<std::string> {
              const std::size_t colon = place.rfind(':');
              const auto found = hosts.find(place.substr(0, colon));
              return (found == hosts.end() ? place.substr(0, colon) : found->second) + place.substr(colon);
            }};
  }
};

Config config_of(std::string initial_cluster, std::string_view advertised) {
  Config config;
  config.member.name = "a";
  config.cluster.initial_cluster = std::move(initial_cluster);
  config.cluster.initial_advertise_peer_urls = config::urls(advertised);
  return config;
}

Config joining(Config config) {
  config.cluster.initial_cluster_state = "existing";
  return config;
}

std::string fault_of(const Config& config, const KnownNames& names = {}) {
  const auto members = initial_members(config, names.service(), base::null_logger());
  return members ? "" : members.error().detail;
}

TEST(InitialMembers, AreFineWhenTheFlagsAgree) {
  EXPECT_EQ(fault_of(config_of("a=http://h:1", "http://h:1")), "");
  EXPECT_EQ(fault_of(config_of("a=http://h:2,a=http://h:1", "http://h:1,http://h:2")), "");
  EXPECT_EQ(fault_of(config_of("a=http://h:1,b=http://h:2", "http://h:1")), "");
}

TEST(InitialMembers, MustNameThisOneWithItsUrls) {
  EXPECT_EQ(fault_of(config_of("b=http://h:1", "http://h:1")), "couldn't find local name \"a\" in the initial cluster configuration");
  EXPECT_EQ(fault_of(config_of("a=http://b:1", "http://h:1")).find("--initial-cluster has a=http://b:1 but missing from "
                                                                 "--initial-advertise-peer-urls=http://h:1 ("),
            0u);
  EXPECT_EQ(fault_of(config_of("a=foo", "http://h:1")),
            "error setting up initial cluster: URL scheme must be http, https, unix, or unixs: foo");
}

TEST(InitialMembers, AHostNameAndItsAddressAreTheSame) {
  const KnownNames names{.hosts = {{"localhost", "127.0.0.1"}, {"six", "[::1]"}}};
  EXPECT_EQ(fault_of(config_of("a=http://localhost:1", "http://127.0.0.1:1"), names), "");
  EXPECT_EQ(fault_of(config_of("a=http://[::1]:1", "http://six:1"), names), "");
  EXPECT_NE(fault_of(config_of("a=http://localhost:1", "http://127.0.0.1:2"), names), "");
}

TEST(InitialMembers, AHostMayComeIntoTheDnsLate) {
  int failures = 2;
  std::int64_t slept_ns = 0;
  const NameService names{.look_up_srv = {},
                          .resolve = [&](const std::string& place) -> Result<std::string> {
                            if (place == "late:1" && failures-- > 0) return fail(Errc::kNotExist, "no such host");
                            return std::string("127.0.0.1:1");
                          },
                          .sleep = [&](std::int64_t ns) { slept_ns += ns; }};
  const auto members = initial_members(config_of("a=http://late:1", "http://127.0.0.1:1"), names, base::null_logger());
  EXPECT_TRUE(members) << describe(members.error());
  EXPECT_EQ(slept_ns, 2'000'000'000);
}

TEST(InitialMembers, WhoJoinsHasToldTheOthersItsUrlsBefore) {
  EXPECT_EQ(fault_of(joining(config_of("a=http://added:1,b=http://h:2", "http://advertised:1"))), "");
  EXPECT_NE(fault_of(joining(config_of("b=http://h:2", "http://h:1"))), "") << "it is not among them";
  EXPECT_NE(fault_of(joining(config_of("a=http://h:1,b=http://h:1", "http://h:1"))), "") << "a URL is there twice";
}

TEST(InitialMembers, AreFoundInTheDnsByWhoFoundsAndByWhoJoins) {
  const KnownNames names{.services = {{"etcd-server", {{"one", 2380}, {"two", 2380}}}}};
  Config config = config_of("", "http://one:2380");
  config.discovery.srv = "example.com";
  for (const Config& one : {config, joining(config)}) {
    const auto members = initial_members(one, names.service(), base::null_logger());
    ASSERT_TRUE(members) << describe(members.error());
    EXPECT_EQ(cluster::to_string(*members), "0=http://two:2380,a=http://one:2380");
  }
}

TEST(InitialMembers, OfAnHttpsClusterInTheDnsHaveCertificatesForItsDomain) {
  const std::vector<cluster::InitialMember> secure = {{"a", {"https://one:2380"}}, {"b", {"http://two:2380"}}};
  Config config;
  EXPECT_EQ(expected_name(config, secure), "");
  config.discovery.srv = "example.com";
  EXPECT_EQ(expected_name(config, secure), "example.com");
  EXPECT_EQ(expected_name(config, {{"b", {"http://two:2380"}}}), "");
  config.security.peer.trusted_ca_file = "ca.crt";
  EXPECT_EQ(expected_name(config, secure), "");
}

TEST(InitialMembers, DoNotRegisterToJoinAClusterThatRuns) {
  Config config = joining(config_of("", "http://h:1"));
  config.discovery.endpoints = {"http://127.0.0.1:1"};
  config.discovery.token = "t";
  EXPECT_EQ(fault_of(config), "discovery URL should not be set when joining existing initial cluster");
}

}  // namespace
}  // namespace etcd::member
