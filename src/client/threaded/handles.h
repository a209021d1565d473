// What the user's Session and Lock own. Destroying a handle releases its tenure.
#pragma once

#include <chrono>
#include <cstdint>
#include <memory>
#include <string>
#include <utility>

#include "client/session.h"
#include "client/threaded/tenure.h"

namespace etcd::client::detail {

// It is the last member of a handle, so that the client or session is still open for the release.
class TenureOwner {
 public:
  explicit TenureOwner(std::shared_ptr<Tenure> tenure) : tenure_(std::move(tenure)) {}
  TenureOwner(TenureOwner&&) noexcept = default;
  ~TenureOwner() {
    if (tenure_) tenure_->release_and_wait();
  }

  Tenure* operator->() const { return tenure_.get(); }

 private:
  std::shared_ptr<Tenure> tenure_;
};

struct SessionHandle {
  SharedClient client;
  std::int64_t lease;
  std::chrono::seconds ttl;
  TenureOwner tenure;
};

struct LockHandle {
  Session session;
  std::string key;
  std::int64_t create_revision;
  TenureOwner tenure;
};

}  // namespace etcd::client::detail
