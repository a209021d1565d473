// SealedStore: another store whose objects are encrypted. Their names there end in ".age", and
// `age -d -i KEYFILE` opens them. It does not read objects that are not encrypted, since
// anybody may have written them. It lists them with the ending ".plain", and can remove them.
#pragma once

#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "archive/age.h"
#include "archive/store.h"

namespace etcd::archive {

class SealedStore : public Store {
 public:
  // Encrypts with the first identity, and reads what was encrypted with any of them.
  SealedStore(std::unique_ptr<Store> inner, std::vector<AgeIdentity> identities)
      : inner_(std::move(inner)), identities_(std::move(identities)) {}

  Status put(const std::string& name, std::string_view content) override;
  Result<std::string> get(const std::string& name) override;
  Result<std::string> get_range(const std::string& name, ByteRange range) override;
  Result<std::vector<StoredObject>> list(const std::string& prefix) override;
  Result<ListingPage> list_after(const std::string& prefix, const std::string& after,
                                 std::size_t enough) override;
  Status remove(const std::string& name) override;
  Status remove_unfinished(const std::string& prefix, std::int64_t before_ms) override {
    return inner_->remove_unfinished(prefix, before_ms);
  }
  bool encrypts() const override { return true; }
  bool has_current_key(const std::string& name) override;
  void stop() override { inner_->stop(); }

 private:
  const std::unique_ptr<Store> inner_;
  const std::vector<AgeIdentity> identities_;
};

}  // namespace etcd::archive
