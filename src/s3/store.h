// S3Store: an archive in a bucket of AWS or of another storage that speaks S3.
//
// Owner: the archive, whose threads call it. Errors are those of Client::send() and list_bucket(),
// and begin with the operation and the object's name.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "archive/store.h"
#include "s3/client.h"
#include "s3/dependencies.h"
#include "s3/listing.h"
#include "s3/target.h"
#include "s3/uploader.h"

namespace etcd::s3 {

struct Limits {
  RequestLimits request = {};
  ListLimits list = {};
};

class S3Store : public archive::Store {
 public:
  // Makes no request. Errors: kInvalid if the region, the endpoint or the CA file is not usable.
  static Result<std::unique_ptr<archive::Store>> open(Target target,
                                                      const Dependencies& dependencies,
                                                      const Limits& limits = {});

  // If the object exists, it succeeds for the same content and fails with kExists for any other.
  // A storage without conditional writes replaces the object instead.
  Status put(const std::string& name, std::string_view content) override;
  Result<std::string> get(const std::string& name) override;
  Result<std::string> get_range(const std::string& name, archive::ByteRange range) override;
  Result<std::vector<archive::StoredObject>> list(const std::string& prefix) override;
  // `after` must not be the name of a folder without its slash: SeaweedFS then skips the folder.
  Result<archive::ListingPage> list_after(const std::string& prefix, const std::string& after,
                                          std::size_t enough) override;
  Status remove(const std::string& name) override;
  void stop() override { client_.stop(); }

 private:
  S3Store(Target target, Dependencies dependencies, std::string ca_file, const Limits& limits);

  Status put_key(const std::string& key, std::string_view content);
  Result<std::string> get_key(const std::string& key);
  Result<std::string> get_key_range(const std::string& key, archive::ByteRange range);
  Result<Client::Request> request_to_get(const std::string& key);
  Status remove_key(const std::string& key);
  Result<Listing> list_keys(ListQuery query);
  void report_progress(const ListPage& page);
  Status check_writable() const;
  tl::unexpected<Error> failed(std::string_view verb, const std::string& name,
                               const Error& error) const;

  const Target target_;  // Its defaults are filled in.
  const Dependencies dependencies_;
  const ListLimits list_limits_;
  Client client_;
  Uploader uploader_;
  std::uint64_t listed_versions_ = 0;  // This and the next field serve a reader with as-of.
  Duration next_report_ = {};
};

}  // namespace etcd::s3
