// Interrupts calls at each point where their tasks wait. The sanitizers judge the frames, and the
// test judges what is left afterwards.
#include <gtest/gtest.h>

#include <algorithm>
#include <deque>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "api/testing/api_rig.h"
#include "api/testing/asked_members.h"
#include "api/testing/auth_world.h"
#include "auth/bcrypt.h"
#include "base/rng.h"
#include "client/encoding.h"
#include "client/messages.h"
#include "mvcc/key_value.h"
#include "proto/kv_service.pb.h"

namespace etcd::api {
namespace {

using client::encode;

struct SampleCall {
  std::string method;
  std::string request;
};

// The lock "held" has an owner, and the lock "free" has none.
std::vector<SampleCall> sample_calls() {
  const client::RangeRequest all{"k", "l"};
  const client::PutRequest put{"k0", "v", 0, true};
  const std::string leader = "\x0a\x0a\x12\x06held/1\x18\x02";
  return {{"KV/Range", encode(client::RangeRequest{"k0", ""})},
          {"KV/Range", encode(all)},
          {"KV/RangeStream", encode(all)},
          {"KV/Put", encode(put)},
          {"KV/DeleteRange", encode(client::DeleteRangeRequest{"k", "l", true})},
          {"KV/Txn", encode(client::TxnRequest{{}, {{all, {}, {}, {}}}, {}})},
          {"KV/Txn", encode(client::TxnRequest{{}, {{{}, put, {}, {}}}, {}})},
          {"KV/Compact", encode(client::CompactionRequest{1, true})},
          {"Lease/LeaseGrant", encode(client::LeaseGrantRequest{10})},
          {"Lease/LeaseTimeToLive", encode(client::LeaseTimeToLiveRequest{5, true})},
          {"Lease/LeaseLeases", ""},
          {"Auth/Authenticate", encode(client::AuthenticateRequest{"weak", "weak"})},
          {"Auth/UserAdd", encode(client::AuthUserAddRequest{"new", "secret", {}})},
          {"Cluster/MemberList", encode(client::MemberListRequest{true})},
          {"Cluster/MemberAdd", encode(client::MemberAddRequest{{"http://p:3"}, true})},
          {"Cluster/MemberRemove", encode(client::MemberRemoveRequest{0xb2})},
          {"Cluster/MemberPromote", encode(client::MemberPromoteRequest{0xb2})},
          {"Maintenance/Defragment", ""},
          {"Maintenance/Snapshot", ""},
          {"Maintenance/Downgrade",
           encode(client::DowngradeRequest{client::DowngradeAction::kEnable, "3.6"})},
          {"v3lockpb.Lock/Lock",
           "\x0a\x04"
           "free"},
          {"v3lockpb.Lock/Lock", "\x0a\x04held"},
          {"v3electionpb.Election/Campaign", "\x0a\x04held"},
          {"v3electionpb.Election/Proclaim", leader},
          {"v3electionpb.Election/Leader", "\x0a\x04held"},
          {"v3electionpb.Election/Observe", "\x0a\x04held"}};
}

enum class Accident : std::uint8_t { kCancel, kCloseConnection, kStop, kDestroy };

// A member whose node, threads and peers each do one piece of work when the test says so.
class SteppedMember : testing::AskedMembers {
 public:
  explicit SteppedMember(std::uint64_t seed) : rng_(seed) {
    node.linearizable = false;
    node.ids_made = 1;  // The owner of "held" has the lease 1.
    node.learner_answer = fail(Errc::kNotLeader);
    node.now.leader = MemberId(0xb2);
    node.cluster_state.members.push_back({MemberId(0xb2), "m2", {"http://p:2"}, {}, true});
    node.snapshot_answer = std::string(100'000, 's');
    node.store.put("held/1", "", 1);
    // So many bytes need a read thread.
    for (int i = 0; i < 12; ++i) node.store.put("k" + std::to_string(i), std::string(400'000, 'v'));
  }

  std::int32_t begin(const SampleCall& call) {
    return rig.begin(call.method, call.request, testing::AuthWorld::as("root"));
  }

  // Returns false if nothing is left to do. The loop does not run afterwards.
  bool step() {
    rig.settle();
    std::vector<std::function<void()>> choices;
    const auto offer = [&](auto& queue, auto run) {
      if (queue.empty()) return;
      choices.emplace_back([&queue, run] {
        auto first = std::move(queue.front());
        queue.pop_front();
        run(first);
      });
    };
    const auto succeed = [](auto& done) { done(Status()); };
    offer(jobs_, [](auto& job) { job(); });
    offer(node.jobs, [](auto& job) { job(); });
    offer(node.barriers, succeed);
    offer(node.defragments, succeed);
    offer(node.compaction_waits, succeed);
    offer(node.membership_changes, [](auto& change) { change.done(Status()); });
    offer(node.proposed, [this](auto& proposal) { proposal.done(apply(proposal)); });
    // The leader answers only the second request for a promotion.
    offer(asked, [this](auto& one) {
      one.done(node::PeerResponse{++answers_ > 1 ? 200 : 500, "[]"});
    });
    if (choices.empty()) return pass_time() || release_lock();
    choices[rng_.below(choices.size())]();
    return true;
  }

  void suffer(Accident accident, const std::vector<std::int32_t>& streams) {
    if (rng_.below(2) == 0) rig.settle();
    if (accident == Accident::kCloseConnection) rig.reconnect();
    if (accident == Accident::kStop) rig.api().stop();
    if (accident != Accident::kCancel) return;
    for (const std::int32_t stream : streams) rig.client().reset(stream, 8);
  }

  std::int64_t count_keys(const std::string& prefix) {
    const std::string end = client::end_of_prefix(prefix);
    return mvcc::range(*node.view(), {.key = prefix, .range_end = end})->count;
  }

 private:
  Options with_threads() {
    Options options = AskedMembers::options();
    options.read_elsewhere = options.hash_elsewhere = [this](base::UniqueFunction<void()> job) {
      jobs_.push_back(std::move(job));
    };
    options.bcrypt_cost = auth::kMinBcryptCost;
    return options;
  }
  bool pass_time() {
    if (answers_ == 0 || std::exchange(has_slept_, true)) return false;
    rig.clock.now_ns += 200'000'000;
    return true;
  }
  bool release_lock() {
    if (std::exchange(has_released_, true)) return false;
    node.store.erase("held/1");
    publish();
    return true;
  }
  void publish() {
    (void)node.store.view();
    node.signals.published();
  }
  // Only the transactions of contenders change the keys.
  base::Rope apply(const testing::FakeNode::Proposed& proposal) {
    if (proposal.kind != node::RequestKind::kTxn) return {};
    const auto request = testing::parse<etcdserverpb::TxnRequest>(proposal.request);
    if (request.compare().empty() || request.compare(0).key() == "held/1") return {};
    const std::string& key = request.compare(0).key();
    request.success(0).has_request_put() ? void(node.store.put(key, "", 1))
                                         : void(node.store.erase(key));
    publish();
    client::TxnResponse response{{.revision = node.view()->revision().value}, true, {{}, {}}};
    if (key.starts_with("held") && !has_released_)
      response.responses[1].response_range = {{}, {{"held/1", 2, 2, 1, ""}}};
    return base::Rope(encode(response));
  }

  base::Rng rng_;
  std::deque<base::UniqueFunction<void()>> jobs_;
  int answers_ = 0;
  bool has_slept_ = false;
  bool has_released_ = false;

 public:
  testing::ApiRig rig{with_threads()};
  testing::FakeNode& node = rig.node;
  testing::AuthWorld users{rig};
};

// Returns false if all work was done before the accident.
bool interrupt(const std::vector<SampleCall>& calls, int steps, Accident accident,
               std::uint64_t seed) {
  SteppedMember member(seed);
  std::vector<std::int32_t> streams;
  for (const SampleCall& call : calls) streams.push_back(member.begin(call));
  bool is_busy = true;
  for (int i = 0; i < steps && is_busy; ++i) is_busy = member.step();
  member.suffer(accident, streams);
  if (accident == Accident::kDestroy) return is_busy;
  const auto has_ended = [&](std::int32_t one) { return member.rig.answer_of(one).ended; };
  while (member.step()) {
  }
  if (accident == Accident::kStop) {
    EXPECT_TRUE(std::ranges::all_of(streams, has_ended));
    return is_busy;
  }
  // A task that still waited would hold its canceled call, and perhaps a slot of its client.
  EXPECT_EQ(member.rig.memory->used(base::MemoryKind::kRequests), 0);
  // After so many steps, a contender may have won.
  EXPECT_TRUE(steps > 1 || member.count_keys("free/") == 0);
  EXPECT_TRUE(steps > 3 || member.count_keys("held/") == 0);
  const std::vector later = {member.begin(sample_calls()[1]),
                             member.begin({"Lease/LeaseLeases", ""})};
  while (member.step()) {
  }
  for (const std::int32_t stream : later) EXPECT_EQ(member.rig.outcome_of(stream).code, "0");
  return is_busy;
}

class Interruptions : public ::testing::TestWithParam<Accident> {};

TEST_P(Interruptions, EndEachCallAtEachOfItsWaits) {
  for (const SampleCall& call : sample_calls()) {
    bool is_busy = true;
    for (int steps = 0; is_busy; ++steps) {
      SCOPED_TRACE(call.method + " after " + std::to_string(steps) + " steps");
      is_busy = interrupt({call}, steps, GetParam(), static_cast<std::uint64_t>(steps));
    }
  }
}

TEST_P(Interruptions, EndCallsThatWaitForEachOther) {
  const std::vector<SampleCall> all = sample_calls();
  for (std::uint64_t seed = 1; seed <= 25; ++seed) {
    SCOPED_TRACE("seed " + std::to_string(seed));
    base::Rng rng(seed);
    std::vector<SampleCall> calls(3, all[rng.below(all.size())]);
    while (calls.size() < 8) calls.push_back(all[rng.below(all.size())]);
    interrupt(calls, static_cast<int>(rng.below(15)), GetParam(), seed);
  }
}

INSTANTIATE_TEST_SUITE_P(Accidents, Interruptions,
                         ::testing::Values(Accident::kCancel, Accident::kCloseConnection,
                                           Accident::kStop, Accident::kDestroy));

// Otherwise the tests above would pass without reaching the later waits.
TEST(SampleCalls, SucceedWithoutAnAccident) {
  for (const SampleCall& call : sample_calls()) {
    if (call.method.ends_with("Observe") || call.method.ends_with("Proclaim")) continue;
    SteppedMember member(1);
    const std::int32_t stream = member.begin(call);
    while (member.step()) {
    }
    const auto outcome = member.rig.outcome_of(stream);
    EXPECT_EQ(outcome.code, "0") << call.method << ": " << outcome.message;
  }
}

}  // namespace
}  // namespace etcd::api
