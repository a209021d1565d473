#include "api/auth/callers.h"

#include <gtest/gtest.h>

#include <atomic>
#include <memory>
#include <optional>
#include <string>
#include <thread>
#include <utility>

#include "api/quota/prefix_quotas.h"
#include "api/testing/fake_node.h"
#include "auth/store.h"
#include "rpc/testing/manual_clock.h"

namespace etcd::api {
namespace {

// Callers with certificates, on a loop that runs when the test says so.
class CallersTest : public ::testing::Test {
 protected:
  CallersTest() {
    options.client_cert_auth = true;
    EXPECT_TRUE(users.add_user({.name = "root", .password = {}, .options = auth::UserOptions{.no_password = true}, .hashed_password = {}}, changes));
    EXPECT_TRUE(users.grant_role({.user = "root", .role = "root"}, changes));
    EXPECT_TRUE(users.enable(changes));
    node.auth_cell.store(users.view());
  }

  template <typename Ask>
  void on_loop(Ask ask) {
    loop.post(std::move(ask));
    loop.run_once(0);
  }
  // On a connection whose client has shown a certificate with that name, or none.
  static rpc::CallInfo call_by(std::optional<std::string> common_name) {
    rpc::Peer peer;
    peer.verified_common_name = std::move(common_name);
    rpc::CallInfo info;
    info.peer = std::make_shared<const rpc::Peer>(std::move(peer));
    return info;
  }
  static std::optional<Errc> why_not(const Status& status) { return status ? std::nullopt : std::optional(status.error().code); }

  testing::FakeNode node;
  auth::Store users;
  bolt::WriteBatch changes;
  rpc::testing::ManualClock clock;
  rpc::Loop loop{clock};
  base::Metrics metrics;
  Options options;
  const WatchMetrics watch_metrics{metrics};
  Lanes lanes{{&loop}, node, options, watch_metrics};
  ApiMetrics api_metrics{metrics};
  ProgressOnRead progress_on_read;
  PrefixQuotas quotas{node, options};
  Context context{node,        options,       lanes,
                  api_metrics, watch_metrics, progress_on_read,
                  quotas,      clock,         base::null_logger()};
  const std::unique_ptr<Tokens> tokens = std::move(*Tokens::open({}, {.metrics = metrics, .clock = clock, .logger = base::null_logger()}));
  Callers callers{context, *tokens};
};

TEST_F(CallersTest, ACertificateWithoutANameIsSomebodyWhoHasNoPermission) {
  on_loop([this] {
    const rpc::CallInfo nameless = call_by("");
    EXPECT_EQ(why_not(callers.check_known(nameless)), std::nullopt);
    EXPECT_EQ(why_not(callers.check_read(nameless, "k", "")), Errc::kPermissionDenied);
    EXPECT_EQ(why_not(callers.check_read(callers.caller(nameless), "k", "")), Errc::kPermissionDenied);
    EXPECT_EQ(why_not(callers.check_admin(nameless)), Errc::kUserEmpty);
    const rpc::CallInfo nobody = call_by(std::nullopt);
    EXPECT_EQ(why_not(callers.check_known(nobody)), Errc::kUserEmpty);
    EXPECT_EQ(why_not(callers.check_read(nobody, "k", "")), Errc::kUserEmpty);
  });
}

// Or a caller would be judged by users that are gone, or be from the future.
TEST_F(CallersTest, WhoCallsAndWhatTheyMayAreFoundInTheSameStateHoweverFastItChanges) {
  std::atomic<bool> is_over = false;
  std::thread administrator([&] {
    for (int i = 0; i < 2000; ++i) {
      const bool is_done = users.add_role("r", changes) && users.delete_role("r", changes);
      EXPECT_TRUE(is_done);
      node.auth_cell.store(users.view());
    }
    is_over = true;
  });
  std::optional<Errc> refused;
  on_loop([&] {
    const rpc::CallInfo root = call_by("root");
    const Caller later = callers.caller(root);
    while (!is_over && !refused) {
      refused = why_not(callers.check_read(root, "k", ""));
      if (!refused) refused = why_not(callers.check_read(later, "k", ""));
      if (!refused) refused = why_not(callers.check_admin(root));
    }
  });
  administrator.join();
  EXPECT_EQ(refused, std::nullopt);
}

TEST(CallerMemory, ForgetsSomeWhenItIsFullAndNotAll) {
  const Moment now{.monotonic_ns = 1, .wall_ns = 1, .key = 7};
  const auto name = [](std::size_t number) { return "token " + std::to_string(number); };
  const auto by_key = [](std::uint64_t key) { return Caller::by_token(auth::JwtClaims{.username = "u"}, key); };
  CallerMemory memory;
  for (std::size_t i = 0; i < CallerMemory::kMaxCallers; ++i) memory.add(name(i), by_key(i < 100 ? 6 : 7), now);
  EXPECT_NE(memory.find(name(0)), nullptr);
  memory.add("one more", by_key(7), now);
  EXPECT_NE(memory.find("one more"), nullptr);
  std::size_t left = 0;
  for (std::size_t i = 0; i < CallerMemory::kMaxCallers; ++i) left += memory.find(name(i)) != nullptr ? 1 : 0;
  constexpr std::size_t kGood = CallerMemory::kMaxCallers - 100;
  EXPECT_EQ(left, kGood - kGood / 8);
  EXPECT_EQ(memory.find(name(0)), nullptr) << "its key is replaced";
}

}  // namespace
}  // namespace etcd::api
