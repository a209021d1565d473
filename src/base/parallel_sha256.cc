#include "base/parallel_sha256.h"

#include <chrono>
#include <string_view>
#include <utility>

namespace etcd::base {

ParallelSha256::~ParallelSha256() {
  if (!parts_.empty()) parts_.back().hashed.wait();
}

std::string ParallelSha256::update(std::string bytes) {
  if (parts_.size() == kMostWaiting) parts_.front().hashed.wait();
  std::string spare = take_hashed();
  auto before = parts_.empty() ? std::shared_future<void>() : parts_.back().hashed;
  Part& part = parts_.emplace_back(Part{std::move(bytes), {}});
  auto hash = [this, before = std::move(before), view = std::string_view(part.bytes)]() mutable {
    if (before.valid()) before.wait();
    digest_.update(view);
    before = {};  // the future that was made of this function keeps it, and all that it holds
  };
  // Where the system refuses a thread, this hashes when it is waited for. std::async then takes the
  // function a second time, so it must get a copy.
  part.hashed = std::async(hash).share();
  return spare;
}

std::string ParallelSha256::take_hashed() {
  if (parts_.empty()) return {};
  const auto state = parts_.front().hashed.wait_for(std::chrono::seconds(0));
  if (state != std::future_status::ready) return {};
  std::string bytes = std::move(parts_.front().bytes);
  parts_.pop_front();
  return bytes;
}

std::string ParallelSha256::finish() {
  if (!parts_.empty()) parts_.back().hashed.wait();
  return digest_.finish();
}

}  // namespace etcd::base
