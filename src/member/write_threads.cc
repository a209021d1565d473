#include "member/write_threads.h"

#include <algorithm>
#include <limits>

namespace etcd::member {

namespace {

// While a stage is late nobody wakes the stand-in: it looks this often for what has come in.
constexpr std::int64_t kLookAgainNs = 2'000'000;

}  // namespace

WriteThreads::WriteThreads(std::int64_t patience_ns, base::Clock& clock)
    : patience_ns_(patience_ns),
      writer_("write", clock, Share::kWhole, this),
      stand_in_("write-stand-in", clock) {
  writer_.add([this](std::int64_t now_ns) { return step_all(now_ns); });
  stand_in_.add([this](std::int64_t now_ns) { return stand_in(now_ns); });
}

void WriteThreads::start(LoopThread& peers) {
  loop_ = &peers.loop();
  stand_in_.start();
  writer_.start([this, &peers] {
    stand_in_.stop();
    peers.start();
  });
}

void WriteThreads::stop() {
  writer_.stop();
}

void WriteThreads::sleep(std::chrono::nanoseconds timeout) {
  under_way_.store(++steps_, std::memory_order_relaxed);
  const std::lock_guard turn(loop_turn_);
  // The stand-in may have run the task of an interruption while this thread waited for its turn.
  if (is_interrupted_) timeout = {};
  loop_->run_once(static_cast<int>(std::chrono::ceil<std::chrono::milliseconds>(timeout).count()));
  is_interrupted_ = false;
}

void WriteThreads::interrupt() {
  is_interrupted_ = true;
  loop_->post([] {});
}

void WriteThreads::run_loop_if_free(void (*run)(rpc::Loop&)) {
  const std::unique_lock turn(loop_turn_, std::try_to_lock);
  if (turn) run(*loop_);
}

std::int64_t WriteThreads::step_all(std::int64_t now_ns) {
  std::int64_t again_ns = std::numeric_limits<std::int64_t>::max();
  for (Stage& stage : stages_) {
    under_way_.store(++steps_, std::memory_order_relaxed);
    again_ns = std::min(again_ns, step_if_free(stage, now_ns));
    // The stage's messages leave before the next stage begins.
    run_loop_if_free([](rpc::Loop& loop) { loop.run_tasks(); });
  }
  return again_ns;
}

// One that the other thread is at is looked at again soon.
std::int64_t WriteThreads::step_if_free(Stage& stage, std::int64_t now_ns) {
  const std::unique_lock turn(stage.turn, std::try_to_lock);
  if (!turn) return now_ns + kLookAgainNs;
  stage.stepped_ns = std::max(stage.stepped_ns, now_ns);  // the other thread may have come with a later time
  return stage.step(stage.stepped_ns);
}

std::int64_t WriteThreads::stand_in(std::int64_t now_ns) {
  const std::uint64_t step = under_way_.load(std::memory_order_relaxed);
  const bool is_late = step != 0 && step == seen_;
  seen_ = step;
  if (!is_late) return now_ns + patience_ns_;
  run_loop_if_free([](rpc::Loop& loop) { loop.run_once(0); });
  for (Stage& stage : stages_) step_if_free(stage, now_ns);
  run_loop_if_free([](rpc::Loop& loop) { loop.run_tasks(); });
  writer_.wakeup().notify();  // when it wanted to step them next is no longer right
  return now_ns + kLookAgainNs;
}

}  // namespace etcd::member
