#include "member/write_threads.h"

#include <gtest/gtest.h>

#include <atomic>
#include <chrono>
#include <future>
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
  threads.start();
  while (late_steps < 5 || steps < 2 * late_steps + 10) std::this_thread::sleep_for(1ms);  // with one thread there would be as many of each, for ever
  threads.stop();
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
    write_.start();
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
