// Looking names up, with a name service and a clock that are the test's.
#include "peer/network.h"

#include <gtest/gtest.h>

#include "rpc/listener.h"

namespace etcd::peer {
namespace {

class NetworkClock : public base::Clock {
 public:
  std::int64_t monotonic_ns() override { return now_ns; }
  std::int64_t wall_ns() override { return now_ns; }

  std::int64_t now_ns = rpc::kSecond;
};

base::Url url_of(const std::string& host) { return *base::Url::parse("http://" + host); }

const rpc::SocketAddress kOne = *rpc::numeric_address("10.0.0.1:1");
const rpc::SocketAddress kTwo = *rpc::numeric_address("10.0.0.2:1");

class NetworkTest : public ::testing::Test {
 protected:
  struct Answered {
    bool yet = false;
    std::optional<rpc::SocketAddress> address;  // the first; none: an error
  };
  std::shared_ptr<Answered> find(const std::string& host) {
    const auto answered = std::make_shared<Answered>();
    network_.find(url_of(host), [answered](const Result<Network::Addresses>& found) {
      answered->yet = true;
      if (found) answered->address = found->front();
    });
    return answered;
  }
  // All look-ups that were begun come to their end.
  void look_up() {
    for (Network::Job& job : std::exchange(look_ups_, {})) job();
    loop_.run_once(0);
  }
  void pass(std::int64_t ns) {
    clock_.now_ns += ns;
    loop_.run_once(0);
  }

  NetworkClock clock_;
  rpc::Loop loop_{clock_};
  std::vector<Network::Job> look_ups_;
  std::map<std::string, std::vector<rpc::SocketAddress>> names_ = {{"a:1", {kOne, kTwo}}, {"b:1", {kTwo}}};
  Network network_{loop_, [this](Network::Job job) { look_ups_.push_back(std::move(job)); }, rpc::kSecond,
                   [this](const std::string& name) -> Result<std::vector<rpc::SocketAddress>> {
                     const auto found = names_.find(name);
                     if (found == names_.end()) return fail(Errc::kIo, "no such host");
                     return found->second;
                   }};
};

TEST_F(NetworkTest, AHostIsLookedUpOnceForAllWhoAsk) {
  const auto first = find("a:1"), second = find("a:1"), other = find("b:1");
  EXPECT_EQ(look_ups_.size(), 2u);
  EXPECT_FALSE(first->yet);
  look_up();
  EXPECT_EQ(first->address, kOne);
  EXPECT_EQ(second->address, kOne);
  EXPECT_EQ(other->address, kTwo);
}

// The peer listens but never reads, so each attempt connects and then times out.
TEST_F(NetworkTest, GivesASlowPeerMoreTimeWithEachAttempt) {
  auto listener = rpc::Listener::bind("127.0.0.1:0");
  ASSERT_TRUE(listener && listener->listen());
  const base::Url url = url_of(listener->address());
  const rpc::ClientLimits limits{.head_ns = 2 * rpc::kSecond, .silence_ns = 5 * rpc::kSecond};
  for (const int expected_s : {2, 4, 8, 16, 16}) {
    bool has_ended = false;
    const Call call(network_, url, {}, limits, {.on_end = [&](Status) { has_ended = true; }});
    while (!call.has_reached_host()) loop_.run_once(0);
    int seconds = 0;
    for (; !has_ended; ++seconds) pass(rpc::kSecond + 1'000'000);
    EXPECT_NEAR(seconds, expected_s, 1);
  }
  EXPECT_EQ(network_.limits_for(url, limits).connect_ns, limits.connect_ns);
  for (int i = 0; i < 8; ++i) network_.note_answer(url);
  EXPECT_EQ(network_.limits_for(url, limits).handshake_ns, limits.handshake_ns);
}

TEST_F(NetworkTest, WhoIsKnownIsNotWaitedFor) {
  find("a:1");
  look_up();
  pass(rpc::kMinute);
  find("dead:1");
  EXPECT_EQ(find("a:1")->address, kOne) << "though the look-up of another name may take long";
  EXPECT_EQ(look_ups_.size(), 2u) << "it is looked up again all the same";
  names_["a:1"] = {kTwo};
  look_up();
  EXPECT_EQ(find("a:1")->address, kTwo);
}

TEST_F(NetworkTest, TheAddressesOfAHostAreTriedInTurn) {
  find("a:1");
  look_up();
  network_.failed(url_of("a:1"), kOne);
  network_.failed(url_of("a:1"), kOne);  // by somebody else who has tried it
  EXPECT_EQ(find("a:1")->address, kTwo);
  pass(rpc::kMinute);
  find("a:1");
  look_up();
  EXPECT_EQ(find("a:1")->address, kTwo) << "that one works";
  network_.failed(url_of("a:1"), kTwo);
  EXPECT_EQ(find("a:1")->address, kOne);
  network_.failed(url_of("a:1"), kOne);
  const auto later = find("a:1");
  EXPECT_FALSE(later->yet);
  look_up();
  EXPECT_EQ(later->address, kOne);
}

TEST_F(NetworkTest, AnAddressThatFailedIsTriedAgainWhereTheNameServiceFailsToo) {
  find("b:1");
  look_up();
  network_.failed(url_of("b:1"), kTwo);
  names_.erase("b:1");
  const auto later = find("b:1");
  look_up();
  EXPECT_EQ(later->address, kTwo);
}

TEST_F(NetworkTest, ANameThatIsNotKnownIsNotAskedForAgainAtOnce) {
  const auto first = find("dead:1");
  look_up();
  EXPECT_TRUE(first->yet && !first->address);
  const auto second = find("dead:1");
  EXPECT_TRUE(second->yet && !second->address);
  EXPECT_TRUE(look_ups_.empty());
  pass(2 * rpc::kSecond);
  find("dead:1");
  EXPECT_EQ(look_ups_.size(), 1u);
}

}  // namespace
}  // namespace etcd::peer
