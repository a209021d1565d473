// Question: asks something whose answer comes from another thread, and looks whether it is there.
//
// Owner: one thread. An answer that comes after the next ask(), or after the question is gone, is
// dropped.
#pragma once

#include <functional>
#include <memory>
#include <mutex>
#include <optional>
#include <utility>

#include "base/unique_function.h"

namespace etcd::archive {

template <typename Answer>
class Question {
 public:
  using Done = base::UniqueFunction<void(Answer answer)>;
  using Ask = std::function<void(Done done)>;

  // `wake` is called when an answer is there.
  Question(Ask ask, std::function<void()> wake) : ask_(std::move(ask)), wake_(std::move(wake)) {}

  void ask() {
    slot_ = std::make_shared<Slot>();
    ask_([slot = slot_, wake = wake_](Answer answer) {
      std::unique_lock lock(slot->mutex);
      slot->answer = std::move(answer);
      lock.unlock();
      wake();
    });
  }
  void forget() { slot_.reset(); }
  bool is_open() const { return slot_ != nullptr; }
  // The answer, once; nothing as long as there is none.
  std::optional<Answer> take() {
    if (!slot_) return std::nullopt;
    std::unique_lock lock(slot_->mutex);
    std::optional<Answer> answer = std::exchange(slot_->answer, std::nullopt);
    lock.unlock();
    if (answer) slot_.reset();
    return answer;
  }

 private:
  struct Slot {
    std::mutex mutex;
    std::optional<Answer> answer;
  };

  Ask ask_;
  std::function<void()> wake_;
  std::shared_ptr<Slot> slot_;
};

}  // namespace etcd::archive
