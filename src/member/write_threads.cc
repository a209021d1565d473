#include "member/write_threads.h"

#include <algorithm>
#include <limits>

namespace etcd::member {

namespace {

// While a stage is late nobody wakes the stand-in: it looks this often for what has come in.
constexpr std::int64_t kLookAgainNs = 2'000'000;

}  // namespace

WriteThreads::WriteThreads(std::int64_t patience_ns, base::Clock& clock)
    : patience_ns_(patience_ns), writer_("write", clock), stand_in_("write-stand-in", clock) {
  writer_.add([this](std::int64_t now_ns) { return step_all(now_ns); });
  stand_in_.add([this](std::int64_t now_ns) { return stand_in(now_ns); });
}

void WriteThreads::start() {
  writer_.start();
  stand_in_.start();
}

void WriteThreads::stop() {
  writer_.stop();
  stand_in_.stop();
}

std::int64_t WriteThreads::step_all(std::int64_t now_ns) {
  std::int64_t again_ns = std::numeric_limits<std::int64_t>::max();
  for (Stage& stage : stages_) {
    under_way_.store(++steps_, std::memory_order_relaxed);
    again_ns = std::min(again_ns, step_if_free(stage, now_ns));
  }
  under_way_.store(0, std::memory_order_relaxed);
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
  for (Stage& stage : stages_) step_if_free(stage, now_ns);
  writer_.wakeup().notify();  // when it wanted to step them next is no longer right
  return now_ns + kLookAgainNs;
}

}  // namespace etcd::member
