// SteadyWriteBack: has the disk write a file while more is added to it, so that the sync at the end
// is short.
//
// The system call that does so blocks while the disk is busy, so it runs on another thread. For the
// command line tools, as ParallelSha256. The file must outlive this object.
#pragma once

#include <chrono>
#include <cstdint>
#include <future>
#include <utility>

#include "base/file.h"

namespace etcd::base {

class SteadyWriteBack {
 public:
  // What becomes of the page cache of the bytes that the disk has written.
  enum class Cache : std::uint8_t { kKeep, kForget };

  SteadyWriteBack(File& file, Cache cache) : file_(file), cache_(cache) {}
  SteadyWriteBack(const SteadyWriteBack&) = delete;
  SteadyWriteBack& operator=(const SteadyWriteBack&) = delete;

  // Call this after each write, with the size of the file. Waits if the disk is far behind. An
  // error means that written bytes may be lost, and the sync might not report it again.
  Status note(std::uint64_t size) {
    const std::uint64_t waiting = size - begun_;
    if (waiting < kStepBytes || (waiting < kMostBytes && is_writing())) return {};
    TRY(finish());
    const std::uint64_t begun_before = std::exchange(begun_, size);
    // Where the system refuses a thread, this runs when it is waited for.
    is_begun_ = std::async([this, begun_before] { return write_back(begun_before); });
    return {};
  }

  // Call this before the sync. The error is one that note() would have returned.
  Status finish() { return is_begun_.valid() ? is_begun_.get() : Status(); }

 private:
  static constexpr std::uint64_t kStepBytes = 32 << 20;
  static constexpr std::uint64_t kMostBytes = 4 * kStepBytes;

  Status write_back(std::uint64_t begun_before) {
    TRY(file_.keep_writing_back());
    if (cache_ == Cache::kForget) file_.forget_cached(begun_before);
    return {};
  }

  bool is_writing() const {
    return is_begun_.valid() &&
           is_begun_.wait_for(std::chrono::seconds(0)) != std::future_status::ready;
  }

  File& file_;
  const Cache cache_;
  std::uint64_t begun_ = 0;       // bytes that the disk was told to write
  std::future<Status> is_begun_;  // waits in its destructor
};

}  // namespace etcd::base
