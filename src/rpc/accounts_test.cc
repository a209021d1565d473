#include "rpc/accounts.h"

#include <gtest/gtest.h>

#include <string>

namespace etcd::rpc {
namespace {

using std::chrono::seconds;

ClientsUsage usage_at(const Accounts& accounts, seconds now) {
  ClientsUsage usage;
  accounts.add_to(usage, now);
  return usage;
}

TEST(ClientIdentity, SplitsAPeersAddress) {
  EXPECT_EQ(host_of_peer("10.0.0.7:51234"), "10.0.0.7");
  EXPECT_EQ(host_of_peer("[::1]:80"), "::1");
  EXPECT_EQ(host_of_peer("@"), "unix");
  EXPECT_EQ(port_of_peer("[::1]:80"), 80);
  EXPECT_EQ(port_of_peer("@"), 0);
}

TEST(ClientIdentity, ShowsAnyNameAsShortText) {
  EXPECT_EQ(Client::of("", "h").text(), "h");
  EXPECT_EQ(Client::of("é\x1b[2J\n\xff\"", "h").text(), R"(é\x1b[2J\n\xff\"@h)");
  EXPECT_EQ(Client::of(std::string(100'000, 'x'), "h").name.size(), kMaxClientNameBytes);
  EXPECT_NE(Client::of("a", "h").id, Client::of("b", "h").id);
}

TEST(Accounts, KeepsConnectedClientsAndAddsLongDepartedOnesToOthers) {
  constexpr std::int64_t kPassing = 100'000;
  Accounts accounts(1);
  const auto stays = accounts.enter(Client::of("stays", "h"), {});
  for (std::int64_t i = 0; i < kPassing; ++i) {
    const auto account = accounts.enter(Client::of(std::to_string(i), "h"), {});
    account->count_request(0, 10);
    accounts.leave(*account, {});
  }
  const ClientsUsage usage = usage_at(accounts, {});
  EXPECT_EQ(usage.clients.size(), Accounts::kMaxDeparted + 1);
  EXPECT_EQ(usage.clients.at(stays->client.id).connections, 1U);
  EXPECT_EQ(usage.others.requests, kPassing - std::int64_t{Accounts::kMaxDeparted});
}

TEST(Accounts, GivesAReturningClientItsAccountBack) {
  Accounts accounts(1);
  const auto account = accounts.enter(Client::of("a", "h"), {});
  accounts.leave(*account, {});
  EXPECT_EQ(accounts.enter(Client::of("a", "h"), {}), account);
  for (std::size_t i = 0; i < 2 * Accounts::kMaxDeparted; ++i) {
    accounts.leave(*accounts.enter(Client::of(std::to_string(i), "h"), {}), {});
  }
  EXPECT_TRUE(usage_at(accounts, {}).clients.contains(account->client.id));
}

TEST(Accounts, MeasuresRatesOverRecentPeriodsOnly) {
  Accounts accounts(1);
  const auto account = accounts.enter(Client::of("a", "h"), {});
  for (int second = 0; second < 60; ++second) {
    accounts.tick(seconds(second));
    for (int i = 0; i < (second < 30 ? 1000 : 7); ++i) account->count_request(0, 1);
  }
  const ClientUsage usage = usage_at(accounts, seconds(60)).clients.at(account->client.id);
  EXPECT_DOUBLE_EQ(usage.rate.requests, 7);
  EXPECT_EQ(usage.total.requests, 30 * 1007);
}

// A client that connects for each request must not meet a lone client's long turns every time.
TEST(Accounts, RemembersASecondClientForAWhile) {
  Accounts accounts(1);
  accounts.enter(Client::of("a", "h"), {});
  accounts.enter(Client::of("a", "h"), {});
  EXPECT_TRUE(accounts.has_one_client({}));
  const auto second = accounts.enter(Client::of("b", "h"), {});
  EXPECT_FALSE(accounts.has_one_client(seconds(100)));
  accounts.leave(*second, seconds(100));
  EXPECT_FALSE(accounts.has_one_client(seconds(109)));
  EXPECT_TRUE(accounts.has_one_client(seconds(110)));
}

}  // namespace
}  // namespace etcd::rpc
