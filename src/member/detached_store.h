// DetachedStore: makes the calls of another store on a thread that the process does not wait for.
//
// A call into a folder cannot be interrupted, and on a hard NFS mount whose server is gone it never
// returns. The caller gives up after a timeout or at stop(). Later calls fail at once, until the
// hanging one returns.
//
// Owner: one thread, which makes the calls; stop() is for any thread.
#pragma once

#include <chrono>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "archive/store.h"
#include "base/file.h"

namespace etcd::member {

class DetachedStore : public archive::Store {
 public:
  struct Timeouts {
    std::chrono::milliseconds object = std::chrono::seconds(30);
    std::chrono::milliseconds listing = std::chrono::minutes(10);
  };

  // The thread may outlive all other objects, so `inner` must use nothing but `files`.
  DetachedStore(std::unique_ptr<base::FileSystem> files, std::unique_ptr<archive::Store> inner,
                const Timeouts& timeouts);
  ~DetachedStore() override { stop_calls(); }
  DetachedStore(const DetachedStore&) = delete;
  DetachedStore& operator=(const DetachedStore&) = delete;

  // Each has the errors of the inner store, kTimeout and kStopped.
  Status put(const std::string& name, std::string_view content) override;
  Result<std::string> get(const std::string& name) override;
  Result<std::string> get_range(const std::string& name, archive::ByteRange range) override;
  Result<std::vector<archive::StoredObject>> list(const std::string& prefix) override;
  Status remove(const std::string& name) override;
  Status remove_unfinished(const std::string& prefix, std::int64_t before_ms) override;
  void stop() override { stop_calls(); }

  // Runs any other function that touches the folder. It must own all that it uses.
  Result<bool> ask(std::function<bool()> question);

 private:
  struct Shared;

  template <typename Value>
  Result<Value> call(std::chrono::milliseconds timeout,
                     std::function<Result<Value>(archive::Store&)> work);
  void stop_calls();

  const Timeouts timeouts_;
  const std::shared_ptr<Shared> shared_;
};

}  // namespace etcd::member
