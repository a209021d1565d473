// FetchedObject: the bytes of an object, which can be read several times in little memory.
//
// An object of the usual size is fetched once and kept. A larger object, such as the first log
// file after an outage, is fetched in slices on each pass.
// Invariant: each pass gets the bytes of the first pass, or fails.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "archive/store.h"
#include "archive/zstd.h"
#include "base/result.h"

namespace etcd::archive {

inline constexpr std::size_t kObjectSliceBytes = std::size_t{4} << 20;
inline constexpr std::size_t kMaxKeptObjectBytes = 2 * kObjectSliceBytes;

class FetchedObject {
 public:
  // Fetches nothing yet. `listed_bytes` only decides whether the object is kept.
  FetchedObject(Store& store, std::string name, std::uint64_t listed_bytes)
      : store_(&store), name_(std::move(name)), is_kept_(listed_bytes <= kMaxKeptObjectBytes) {}

  // Begins a pass, and ends the previous pass. Do not move this object during a pass. The source's
  // errors are those of fetch_object(), and kIo if the bytes have changed since the first pass.
  Decompressor::Source read();

 private:
  Result<std::string_view> kept_slice(std::size_t number);
  Result<std::string_view> fetched_slice(std::size_t number);

  Store* store_;
  std::string name_;
  bool is_kept_;
  std::string slice_;
  std::vector<std::uint32_t> checksums_;  // The CRC-32C of each slice of the first pass.
};

// Errors: those of `store`, after blame().
Result<std::string> fetch_object(Store& store, const std::string& name);
// Puts `name`, an object or the folder of a base, into the error's path and before its text.
tl::unexpected<Error> fail_at(const std::string& name, Error error);
// Like fail_at(), but only if the object is at fault and the error does not name it yet.
tl::unexpected<Error> blame(const std::string& name, Error error);
// Whether the file itself is at fault, and not the way to it.
bool is_unreadable(const Error& error);

}  // namespace etcd::archive
