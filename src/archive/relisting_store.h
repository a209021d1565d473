// RelistingStore: another store, for a reader that works from one listing for a long time.
//
// A server removes small log files ten minutes after it has joined them. If a log file is gone,
// this store lists its folder again, and takes the file's deltas from the file that has replaced
// it. So the reader neither sees a gap nor has to begin again.
//
// Owner: one thread. It keeps the content of the last such file in memory, which is at most 64 MiB.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "archive/catalog.h"
#include "archive/store.h"

namespace etcd::archive {

class RelistingStore : public Store {
 public:
  explicit RelistingStore(std::unique_ptr<Store> inner) : inner_(std::move(inner)) {}

  Status put(const std::string& name, std::string_view content) override {
    return inner_->put(name, content);
  }
  Result<std::string> get(const std::string& name) override;
  // Only large files are read in ranges, and those are never joined.
  Result<std::string> get_range(const std::string& name, ByteRange range) override {
    return inner_->get_range(name, range);
  }
  Result<std::vector<StoredObject>> list(const std::string& prefix) override;
  Result<ListingPage> list_after(const std::string& prefix, const std::string& after,
                                 std::size_t enough) override;
  Status remove(const std::string& name) override { return inner_->remove(name); }
  bool encrypts() const override { return inner_->encrypts(); }
  bool has_current_key(const std::string& name) override { return inner_->has_current_key(name); }
  void stop() override { inner_->stop(); }

 private:
  struct Joined {
    LogFile file;
    std::string log;
  };

  // Returns whether `joined_` now has the deltas of `part`.
  Result<bool> fetch_joined(const LogFile& part);
  Status list_folder_of(const LogFile& part);

  const std::unique_ptr<Store> inner_;
  std::optional<Chain> relisted_;  // Its log files are newer than the reader's listing.
  std::optional<Joined> joined_;
};

}  // namespace etcd::archive
