#include "archive/zstd.h"

#include <zstd.h>

#include <array>
#include <utility>

#include "base/check.h"

namespace etcd::archive {

namespace {

constexpr int kLevel = 1;
constexpr std::size_t kDecompressedPieceBytes = 128 << 10;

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

Status Compressor::add_frames(Decompressor pieces) {
  for (;;) {
    TRY_ASSIGN(const std::string_view piece, pieces.next());
    if (piece.empty()) return {};
    add(piece);
  }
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

void Decompressor::Free::operator()(ZSTD_DCtx* context) const {
  ZSTD_freeDCtx(context);
}

Decompressor::Decompressor(std::string_view frames, std::size_t max_bytes)
    : Decompressor([frames]() mutable { return std::exchange(frames, {}); }, max_bytes) {}

Decompressor::Decompressor(Source source, std::size_t max_bytes)
    : source_(std::move(source)),
      context_(ZSTD_createDCtx()),
      piece_(std::make_unique_for_overwrite<char[]>(kDecompressedPieceBytes)),
      max_bytes_(max_bytes) {
  CHECK(context_ != nullptr);
}

Status Decompressor::refill() {
  if (!unread_.empty() || !source_) return {};
  TRY_ASSIGN(unread_, source_());
  if (unread_.empty()) source_ = nullptr;
  return {};
}

Result<std::string_view> Decompressor::next() {
  ZSTD_outBuffer out{piece_.get(), kDecompressedPieceBytes, 0};
  TRY(refill());
  while (out.pos == 0 && (is_within_frame_ || !unread_.empty())) {
    ZSTD_inBuffer in{unread_.data(), unread_.size(), 0};
    const std::size_t left = ZSTD_decompressStream(context_.get(), &out, &in);
    if (ZSTD_isError(left)) return fail(damaged_frame(left));
    unread_.remove_prefix(in.pos);
    TRY(refill());
    is_within_frame_ = left != 0;
    if (is_within_frame_ && out.pos == 0 && unread_.empty())
      return fail(Errc::kCorrupt, "a zstd frame ends too early");
  }
  returned_bytes_ += out.pos;
  if (returned_bytes_ <= max_bytes_) return std::string_view(piece_.get(), out.pos);
  return fail(Errc::kUnsupported,
              "a file has more than " + std::to_string(max_bytes_) + " bytes inside");
}

Result<std::string> decompress(std::string_view bytes, std::size_t max_bytes) {
  std::string content;
  for (Decompressor pieces(bytes, max_bytes);;) {
    TRY_ASSIGN(const std::string_view piece, pieces.next());
    if (piece.empty()) return content;
    content += piece;
  }
}

}  // namespace etcd::archive
