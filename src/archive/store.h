// Store: where an archive lies. Objects appear whole or not at all, and are never changed in place.
//
// Calls block; only the archive's own threads make them. Names are relative, with '/' between
// parts.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"

namespace etcd::archive {

struct StoredObject {
  std::string name;
  std::uint64_t size = 0;
  std::int64_t time_ms = 0;  // by the storage's clock
};

class Store {
 public:
  virtual ~Store() = default;
  // Replaces an object of that name.
  virtual Status put(const std::string& name, std::string_view content) = 0;
  virtual Result<std::string> get(const std::string& name) = 0;  // kNotExist if there is none
  // All objects whose names begin with `prefix`, in order of their names.
  virtual Result<std::vector<StoredObject>> list(const std::string& prefix) = 0;
  virtual Status remove(const std::string& name) = 0;  // success if it is not there
  // Removes what interrupted calls of put() have left in the folder `prefix`, if it was last
  // written before that time of the storage's clock. list() does not show such files.
  virtual Status remove_unfinished(const std::string& /*prefix*/, std::int64_t /*before_ms*/) {
    return {};
  }
  // From any thread: calls under way and later ones soon fail with kStopped.
  virtual void stop() = 0;
};

}  // namespace etcd::archive
