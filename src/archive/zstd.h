// Zstandard, the compression of all files of an archive. Wraps the library.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "base/result.h"

struct ZSTD_CCtx_s;
struct ZSTD_DCtx_s;

namespace etcd::archive {

class Decompressor;

// Makes one frame with a checksum of parts that come over time, and keeps little but the result.
class Compressor {
 public:
  // `size`: of all parts together. If it is known, the frame says it, which helps its readers.
  explicit Compressor(std::optional<std::uint64_t> size = std::nullopt);

  void add(std::string_view part);
  // Adds the content of other frames. Errors: those of Decompressor.
  Status add_frames(Decompressor pieces);
  // The size of the result so far. Up to 128 KiB of the input are not in it yet.
  std::size_t size() const { return frame_.size(); }
  std::string finish() &&;

 private:
  struct Free {
    void operator()(ZSTD_CCtx_s* context) const;
  };

  void write(std::string_view part, bool is_last);

  std::unique_ptr<ZSTD_CCtx_s, Free> context_;
  std::string frame_;
};

// Reads one frame or several, 128 KiB at a time. A frame's checksum is at its end, so the pieces
// may be damaged unless the reading has ended without an error.
class Decompressor {
 public:
  // Returns the next bytes of the frames, which are valid until the next call; no bytes at the end.
  using Source = std::function<Result<std::string_view>()>;

  Decompressor(Source source, std::size_t max_bytes);
  // `frames` must outlive the object.
  Decompressor(std::string_view frames, std::size_t max_bytes);

  // Returns the next piece, which is valid until the next call; an empty piece at the end. Errors:
  // kCorrupt; kUnsupported after more than `max_bytes`; those of the source.
  Result<std::string_view> next();
  std::size_t returned_bytes() const { return returned_bytes_; }

 private:
  struct Free {
    void operator()(ZSTD_DCtx_s* context) const;
  };

  Status refill();

  Source source_;  // It is reset at its end.
  std::unique_ptr<ZSTD_DCtx_s, Free> context_;
  std::unique_ptr<char[]> piece_;
  std::string_view unread_;
  std::size_t max_bytes_;
  std::size_t returned_bytes_ = 0;
  bool is_within_frame_ = true;
};

// Makes one frame with a checksum. `zstd -d` reads it, also joined with others.
std::string compress(std::string_view bytes);
// Returns all pieces of a Decompressor.
Result<std::string> decompress(std::string_view bytes, std::size_t max_bytes);

}  // namespace etcd::archive
