#include "member/write_threads.h"

#include <gtest/gtest.h>

#include <atomic>
#include <chrono>
#include <future>
#include <limits>
#include <memory>
#include <optional>
#include <string>
#include <thread>

#include "base/testing/crash_fs.h"
#include "base/wire.h"
#include "node/local_node.h"

namespace etcd::member {
namespace {

using namespace std::chrono_literals;

constexpr std::int64_t kMillisecond = 1'000'000;

TEST(WriteThreads, WhileAnyStageIsLateTheOthersAreSteppedOn) {
  LoopThread peers("peer", base::system_clock());
  WriteThreads threads(kMillisecond, base::system_clock());
  std::atomic<int> steps = 0;
  std::atomic<int> late_steps = 0;
  std::atomic<bool> is_stepped = false;
  threads.add([&](std::int64_t now_ns) {
    EXPECT_FALSE(is_stepped.exchange(true)) << "two threads step one stage";
    ++steps;
    is_stepped = false;
    return now_ns + kMillisecond;
  });
  threads.add([&](std::int64_t now_ns) {
    ++late_steps;
    std::this_thread::sleep_for(20ms);
    return now_ns;
  });
  threads.start(peers);
  while (late_steps < 5 || steps < 2 * late_steps + 10) std::this_thread::sleep_for(1ms);  // with one thread there would be as many of each, for ever
  threads.stop();
}

// Returns when the loop has run a timer, which takes whole passes.
void await_timer_of(rpc::Loop& loop) {
  const auto fired = std::make_shared<std::promise<void>>();
  const auto timer = std::make_shared<rpc::Timer>();
  std::future<void> done = fired->get_future();
  timer->set_callback([fired] { fired->set_value(); });
  loop.post([&loop, timer] { loop.timers().start(*timer, loop.now_ns() + kMillisecond); });
  done.wait();
  loop.post([timer] {});  // The loop destroys the timer, whose callback may still run.
}

// These tests hang if they fail.
class WriteThreadsWithLoop : public ::testing::Test {
 protected:
  static constexpr std::int64_t kNever = std::numeric_limits<std::int64_t>::max();

  LoopThread peers{"peer", base::system_clock()};
  std::promise<void> reached;
  std::atomic<bool> hangs = true;
  WriteThreads threads{kMillisecond, base::system_clock()};
};

TEST_F(WriteThreadsWithLoop, RunsTheLoopWhileAStageIsLate) {
  threads.add([&](std::int64_t) {
    if (hangs) reached.set_value();
    hangs.wait(true);
    return kNever;
  });
  threads.start(peers);
  reached.get_future().wait();
  await_timer_of(peers.loop());
  hangs = false;
  hangs.notify_all();
}

TEST_F(WriteThreadsWithLoop, StepsTheStagesWhileTheLoopIsLate) {
  std::atomic<int> steps = 0;
  threads.add([&](std::int64_t) {
    ++steps;
    return kNever;
  });
  threads.start(peers);
  peers.loop().post([&] {
    reached.set_value();
    hangs.wait(true);
  });
  reached.get_future().wait();
  for (const int before = steps; steps < before + 3;) std::this_thread::sleep_for(1ms);
  hangs = false;
  hangs.notify_all();
  threads.stop();
}

TEST_F(WriteThreadsWithLoop, KeepsTheLoopRunningAfterAStop) {
  threads.start(peers);
  threads.stop();
  await_timer_of(peers.loop());
}

TEST_F(WriteThreadsWithLoop, KeepsTheLoopRunningAfterAFatalError) {
  threads.add([&](std::int64_t) -> std::int64_t { throw FatalError(); });
  threads.start(peers);
  await_timer_of(peers.loop());
}

// A member of its own, on threads as the server has them.
class Running {
 public:
  explicit Running(base::FileSystem& disk) {
    node::NodeOptions options;
    options.name = "one";
    options.start.data_folder = "/one.etcd";
    options.start.name = "one";
    options.start.initial_cluster = {{"one", {"http://127.0.0.1:2380"}}};
    options.start.db.map_bytes = std::uint64_t{1} << 30;
    options.heartbeat_ns = 10 * kMillisecond;
    options.election_ns = 100 * kMillisecond;
    options.limits.timeout_ns = 1'000 * kMillisecond;
    const auto local = std::make_shared<int>();
    options.start.on_fault = [local](const node::Fault&) {};
    const node::NodeWakeups wakeups{write_.wakeup(), write_.wakeup(), disk_.wakeup(),
                                    flush_.wakeup(), work_.wakeup()};
    auto opened = node::LocalNode::open(
        disk, options, node::recover(disk, options.start, base::null_logger()).value(), wakeups,
        [this] { ready_.set_value(); }, base::system_clock(), base::null_logger());
    EXPECT_TRUE(opened) << describe(opened.error());
    options.start.on_fault = {};
    EXPECT_EQ(local.use_count(), 1) << "the node keeps a callback that was only for its start";
    node_ = std::move(*opened);
    proposer_ = node_->make_proposer();
    write_.add([this](std::int64_t now_ns) { return node_->step_replica(now_ns); });
    write_.add([this](std::int64_t now_ns) { return node_->step_apply(now_ns); });
    disk_.add([this](std::int64_t) { return node_->step_disk(); });
    flush_.add([this](std::int64_t) { return node_->step_flush(); });
    work_.add([this](std::int64_t) { return node_->step_worker(); });
    write_.start(peers_);
    disk_.start();
    flush_.start();
    work_.start();
    ready_.get_future().wait();
  }
  ~Running() {
    write_.stop();
    disk_.stop();
    node_->stop_waiting();
    flush_.stop();
    work_.stop();
    node_->close();
  }

  Result<base::Rope> put(std::string_view value) {
    std::string request;
    base::WireWriter writer(request);
    writer.bytes(1, "key");
    writer.bytes(2, value);
    std::promise<Result<base::Rope>> answer;
    proposer_->propose({.kind = node::RequestKind::kPut,
                        .request = base::SharedBytes(std::move(request)),
                        .done = [&](Result<base::Rope> response) { answer.set_value(std::move(response)); }});
    proposer_->submit();
    return answer.get_future().get();
  }

 private:
  LoopThread peers_{"peer", base::system_clock()};
  WriteThreads write_{10 * kMillisecond, base::system_clock()};
  StageThread disk_{"disk", base::system_clock()};
  StageThread flush_{"flush", base::system_clock()};
  StageThread work_{"work", base::system_clock()};
  std::promise<void> ready_;
  std::unique_ptr<node::LocalNode> node_;
  std::unique_ptr<node::Proposer> proposer_;
};

TEST(WriteThreads, ARequestTimesOutWhileTheDiskHangsAndTheNextIsServedWhenItIsBack) {
  base::CrashFs disk;
  std::atomic<bool> hangs = false;
  disk.set_fault_rule([&](const base::FileOperation& operation) -> std::optional<base::Fault> {
    while (hangs && operation.call == base::FileCall::kSyncData) std::this_thread::sleep_for(1ms);
    return std::nullopt;
  });
  Running member(disk);
  EXPECT_TRUE(member.put("before"));
  hangs = true;
  const auto late = member.put("meanwhile");
  hangs = false;
  ASSERT_FALSE(late);
  EXPECT_EQ(late.error().code, Errc::kTimeout);
  EXPECT_TRUE(member.put("after"));
}

}  // namespace
}  // namespace etcd::member
