// Zstandard, the compression of all files of an archive. Wraps the library.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "base/result.h"

struct ZSTD_CCtx_s;

namespace etcd::archive {

// Makes one frame with a checksum of parts that come over time, and keeps little but the result.
class Compressor {
 public:
  // `size`: of all parts together. If it is known, the frame says it, which helps its readers.
  explicit Compressor(std::optional<std::uint64_t> size = std::nullopt);

  void add(std::string_view part);
  std::string finish() &&;

 private:
  struct Free {
    void operator()(ZSTD_CCtx_s* context) const;
  };

  void write(std::string_view part, bool is_last);

  std::unique_ptr<ZSTD_CCtx_s, Free> context_;
  std::string frame_;
};

// One such frame. `zstd -d` reads it, also joined with others.
std::string compress(std::string_view bytes);
// Of one frame or several. Errors: kCorrupt; kUnsupported if the result has more than `max_bytes`.
Result<std::string> decompress(std::string_view bytes, std::size_t max_bytes);

}  // namespace etcd::archive
