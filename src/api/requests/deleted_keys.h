// DeletedKeys: the keys that one request has deleted, in bounded memory.
//
// It keeps the first keys as text, and a hash of each of the first kMaxHashedKeys. Of further keys
// it knows only the lowest and the highest, so it then also claims the keys between them.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "base/ids.h"
#include "mvcc/read_view.h"

namespace etcd::api {

inline constexpr std::size_t kMaxRecordedKeyBytes = 512;

inline std::string_view recorded_part(std::string_view key) {
  return key.substr(0, kMaxRecordedKeyBytes);
}

class DeletedKeys {
 public:
  static constexpr std::size_t kMaxNamedKeys = 32;
  static constexpr std::size_t kMaxHashedKeys = 250'000;

  // Reads the tombstones of `revision`. So it does not matter how the request named the keys.
  static DeletedKeys at(const mvcc::ReadView& view, Revision revision);

  void add(std::string_view key);

  std::size_t count() const { return count_; }
  const std::vector<std::string>& first_keys() const { return first_keys_; }
  // The bounds of the keys after first_keys().
  const std::string& lowest() const { return lowest_; }
  const std::string& highest() const { return highest_; }
  bool has(std::string_view key) const;
  // It is exact for up to kMaxNamedKeys keys. For more, it compares with the lowest and highest.
  bool has_prefix(std::string_view prefix) const;
  std::size_t bytes() const;

 private:
  std::size_t count_ = 0;
  std::vector<std::string> first_keys_;
  std::vector<std::size_t> hashes_;
  std::string lowest_;
  std::string highest_;
};

}  // namespace etcd::api
