// ParallelSha256: the digest of a stream of bytes, computed on another thread while the caller
// reads or writes the next parts. For the command line tools: the server has threads of its own for
// that.
#pragma once

#include <deque>
#include <future>
#include <string>

#include "base/sha256.h"

namespace etcd::base {

class ParallelSha256 {
 public:
  ParallelSha256() = default;
  ~ParallelSha256();
  ParallelSha256(const ParallelSha256&) = delete;
  ParallelSha256& operator=(const ParallelSha256&) = delete;

  // Queues `bytes`. Waits while kMostWaiting earlier parts are not hashed: so many let the hashing
  // go on while the caller waits for a disk or a network. Each call may start a thread, so pass a
  // megabyte or so. Returns an earlier part that is hashed, or an empty string: the caller can
  // fill it again, which is faster than to fill new memory.
  std::string update(std::string bytes);
  // The 32 bytes; call once, at the end.
  std::string finish();

 private:
  static constexpr std::size_t kMostWaiting = 8;

  struct Part {
    std::string bytes;
    std::shared_future<void> hashed;
  };

  std::string take_hashed();

  Sha256 digest_;
  std::deque<Part> parts_;  // a deque does not move the parts that other threads read
};

}  // namespace etcd::base
