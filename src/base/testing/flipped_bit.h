// Damages a file on a CrashFs at a place that a test knows by its contents.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "base/check.h"
#include "base/testing/crash_fs.h"

namespace etcd::base {

enum class DamageIn : std::uint8_t { kDiskAndCache, kDiskOnly };

// Flips a bit in the first byte of each copy of `text`. The file must have one.
inline void flip_bit_in(CrashFs& disk, const std::string& path, std::string_view text,
                        DamageIn where = DamageIn::kDiskAndCache) {
  const std::string bytes = disk.contents(path);
  const std::string flipped(1, static_cast<char>(text[0] ^ 1));
  CHECK(bytes.find(text) != std::string::npos, path);
  for (auto at = bytes.find(text); at != std::string::npos;
       at = bytes.find(text, at + text.size())) {
    where == DamageIn::kDiskOnly ? disk.corrupt_below_cache(path, at, flipped)
                                 : disk.corrupt(path, at, flipped);
  }
}

}  // namespace etcd::base
