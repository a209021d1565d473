#include "archive/zstd.h"

#define ZSTD_STATIC_LINKING_ONLY  // for ZSTD_decompressBound()
#include <zstd.h>

#include <algorithm>
#include <array>
#include <utility>

#include "base/check.h"

namespace etcd::archive {

namespace {

constexpr int kLevel = 1;

struct FreeDecompressor {
  void operator()(ZSTD_DCtx* context) const { ZSTD_freeDCtx(context); }
};

Error damaged_frame(std::size_t code) {
  return {Errc::kCorrupt, std::string("damaged zstd frame: ") + ZSTD_getErrorName(code)};
}

}  // namespace

void Compressor::Free::operator()(ZSTD_CCtx* context) const {
  ZSTD_freeCCtx(context);
}

Compressor::Compressor(std::optional<std::uint64_t> size) : context_(ZSTD_createCCtx()) {
  CHECK(context_ != nullptr);
  ZSTD_CCtx_setParameter(context_.get(), ZSTD_c_compressionLevel, kLevel);
  ZSTD_CCtx_setParameter(context_.get(), ZSTD_c_checksumFlag, 1);
  if (size) ZSTD_CCtx_setPledgedSrcSize(context_.get(), *size);
}

void Compressor::add(std::string_view part) {
  write(part, false);
}

std::string Compressor::finish() && {
  write({}, true);
  return std::move(frame_);
}

// Through a small buffer: fresh memory for the largest possible result costs more than all else
// here.
void Compressor::write(std::string_view part, bool is_last) {
  std::array<char, 32 << 10> step;
  ZSTD_inBuffer in{part.data(), part.size(), 0};
  std::size_t left = 0;  // to be written; while there is more input, only a hint
  do {
    ZSTD_outBuffer out{step.data(), step.size(), 0};
    left = ZSTD_compressStream2(context_.get(), &out, &in, is_last ? ZSTD_e_end : ZSTD_e_continue);
    CHECK(!ZSTD_isError(left), ZSTD_getErrorName(left));
    frame_.append(step.data(), out.pos);
  } while (is_last ? left != 0 : in.pos < in.size);
}

std::string compress(std::string_view bytes) {
  Compressor compressor(bytes.size());
  compressor.add(bytes);
  return std::move(compressor).finish();
}

Result<std::string> decompress(std::string_view bytes, std::size_t max_bytes) {
  const std::unique_ptr<ZSTD_DCtx, FreeDecompressor> context(ZSTD_createDCtx());
  CHECK(context != nullptr);
  std::string out;
  // A frame need not say its size. A very large number stands for damage.
  if (const auto most = ZSTD_decompressBound(bytes.data(), bytes.size()); most <= max_bytes)
    out.reserve(most);
  ZSTD_inBuffer in{bytes.data(), bytes.size(), 0};
  std::size_t left = bytes.empty() ? 1 : 0;  // of the frame; not 0: it is not complete
  std::string step(std::min(ZSTD_DStreamOutSize(), max_bytes + 1), '\0');
  // A full buffer may hold back more, unless the frame is complete.
  for (bool is_full = false; in.pos < in.size || (is_full && left != 0);) {
    ZSTD_outBuffer piece{step.data(), step.size(), 0};
    left = ZSTD_decompressStream(context.get(), &piece, &in);
    if (ZSTD_isError(left)) return fail(damaged_frame(left));
    if (out.size() + piece.pos > max_bytes) {
      return fail(Errc::kUnsupported,
                  "a file has more than " + std::to_string(max_bytes) + " bytes inside");
    }
    out.append(step, 0, piece.pos);
    is_full = piece.pos == piece.size;
  }
  if (left != 0) return fail(Errc::kCorrupt, "a zstd frame ends too early");
  return out;
}

}  // namespace etcd::archive
