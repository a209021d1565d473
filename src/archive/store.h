// Store: where an archive lies. Objects appear whole or not at all, and are never changed in place.
//
// Calls block; only the archive's own threads make them. Names are relative, with '/' between
// parts.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/result.h"

namespace etcd::archive {

struct StoredObject {
  std::string name;
  std::uint64_t size = 0;
  std::int64_t time_ms = 0;  // The storage's clock gives this time.
};

struct ByteRange {
  std::uint64_t offset = 0;
  std::size_t size = 0;  // At least 1.

  std::string of(std::string_view content) const {
    return std::string(offset < content.size() ? content.substr(offset, size) : "");
  }
};

// A part of a listing, in order of names.
struct ListingPage {
  std::vector<StoredObject> objects;
  bool is_last = true;  // If not, `objects` is not empty, and more may follow its last name.
};

class Store {
 public:
  virtual ~Store() = default;
  // An object of that name is replaced, or the put fails with kExists if its bytes differ.
  virtual Status put(const std::string& name, std::string_view content) = 0;
  virtual Result<std::string> get(const std::string& name) = 0;  // It may fail with kNotExist.
  // Returns fewer bytes only if the object ends before the range does.
  virtual Result<std::string> get_range(const std::string& name, ByteRange range) {
    TRY_ASSIGN(const std::string content, get(name));
    return range.of(content);
  }
  // All objects whose names begin with `prefix`, in order of their names.
  virtual Result<std::vector<StoredObject>> list(const std::string& prefix) = 0;
  // The same for names greater than `after`. A store whose listings are costly stops once it has
  // `enough` objects, or somewhat more.
  virtual Result<ListingPage> list_after(const std::string& prefix, const std::string& after,
                                         std::size_t /*enough*/) {
    TRY_ASSIGN(std::vector<StoredObject> objects, list(prefix));
    std::erase_if(objects, [&](const StoredObject& object) { return object.name <= after; });
    return ListingPage{.objects = std::move(objects)};
  }
  virtual Status remove(const std::string& name) = 0;  // A missing object is no error.
  // Removes what interrupted calls of put() have left in the folder `prefix`, if it was last
  // written before that time of the storage's clock. list() does not show such files.
  virtual Status remove_unfinished(const std::string& /*prefix*/, std::int64_t /*before_ms*/) {
    return {};
  }
  virtual bool encrypts() const { return false; }
  // Whether the object is encrypted with the key that put() uses. False if it cannot be read.
  virtual bool has_current_key(const std::string& /*name*/) { return false; }
  // From any thread: calls under way and later ones soon fail with kStopped.
  virtual void stop() = 0;
};

}  // namespace etcd::archive
