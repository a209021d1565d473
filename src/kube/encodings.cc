#include "kube/encodings.h"

#include <zlib.h>

#include <cstdint>
#include <vector>

#include "base/crc32c.h"
#include "base/wire.h"

namespace etcd::kube {

namespace {

// A frame has the prefix, the algorithm, a CRC-32C of all other bytes, and the body.
constexpr std::size_t kAlgorithmOffset = 4;
constexpr std::size_t kChecksumOffset = 5;
constexpr std::size_t kBodyOffset = 9;
constexpr char kStored = 0;
constexpr char kDeflate = 1;
constexpr std::uint64_t kMaxInflatedBytes = std::uint64_t{16} << 20;

enum CborType : std::uint8_t { kBytes = 2, kText = 3, kArray = 4, kMap = 5, kTag = 6 };
constexpr std::size_t kMaxCborDepth = 500;  // The library reads by recursion.

bool has_right_checksum(std::string_view frame) {
  std::uint32_t stored = 0;
  for (std::size_t i = kBodyOffset; i-- > kChecksumOffset;)
    stored = stored << 8 | static_cast<std::uint8_t>(frame[i]);
  const std::uint32_t of_head = base::crc32c(0, frame.substr(0, kChecksumOffset));
  return stored == base::crc32c(of_head, frame.substr(kBodyOffset));
}

struct CborHead {
  std::uint8_t type = 0;
  std::uint64_t argument = 0;
  std::size_t size = 1;
};

// Kubernetes writes no items of indefinite length.
std::optional<CborHead> read_head(std::string_view cbor) {
  if (cbor.empty()) return std::nullopt;
  const unsigned info = cbor[0] & 0x1f;
  CborHead head{.type = static_cast<std::uint8_t>(static_cast<std::uint8_t>(cbor[0]) >> 5)};
  if (info < 24) head.argument = info;
  if (info >= 24) head.size += std::size_t{1} << (info - 24);
  if (info > 27 || head.size > cbor.size()) return std::nullopt;
  for (const char byte : cbor.substr(1, head.size - 1))
    head.argument = head.argument << 8 | static_cast<std::uint8_t>(byte);
  const bool is_length = head.type >= kBytes && head.type <= kMap;
  if (is_length && head.argument > cbor.size() - head.size) return std::nullopt;
  return head;
}

}  // namespace

std::optional<std::string> decompress_frame(std::string_view frame) {
  if (frame.size() < kBodyOffset || !has_right_checksum(frame)) return std::nullopt;
  std::string_view body = frame.substr(kBodyOffset);
  if (frame[kAlgorithmOffset] == kStored) return std::string(body);
  const auto size = base::take_varint(body);
  if (frame[kAlgorithmOffset] != kDeflate || !size || *size > kMaxInflatedBytes)
    return std::nullopt;
  std::string plain(*size, '\0');
  z_stream stream{};
  if (inflateInit2(&stream, -MAX_WBITS) != Z_OK) return std::nullopt;
  stream.next_in = reinterpret_cast<Bytef*>(const_cast<char*>(body.data()));
  stream.avail_in = static_cast<uInt>(body.size());
  stream.next_out = reinterpret_cast<Bytef*>(plain.data());
  stream.avail_out = static_cast<uInt>(plain.size());
  const bool is_whole = inflate(&stream, Z_FINISH) == Z_STREAM_END && stream.avail_out == 0;
  inflateEnd(&stream);
  return is_whole ? std::optional(std::move(plain)) : std::nullopt;
}

std::optional<std::string> with_text_strings(std::string_view cbor) {
  std::string converted;
  std::vector<std::uint64_t> items_left = {1};  // The document, and each open array or map.
  while (!items_left.empty()) {
    const auto head = read_head(cbor);
    if (!head || items_left.size() > kMaxCborDepth) return std::nullopt;
    const bool is_string = head->type == kBytes || head->type == kText;
    const std::string_view item = cbor.substr(0, head->size + (is_string ? head->argument : 0));
    cbor.remove_prefix(item.size());
    if (head->type == kTag) continue;
    converted += is_string ? static_cast<char>(kText << 5 | (item[0] & 0x1f)) : item[0];
    converted += item.substr(1);
    --items_left.back();
    if (head->type == kArray) items_left.push_back(head->argument);
    if (head->type == kMap) items_left.push_back(2 * head->argument);
    while (!items_left.empty() && items_left.back() == 0) items_left.pop_back();
  }
  return cbor.empty() ? std::optional(std::move(converted)) : std::nullopt;
}

}  // namespace etcd::kube
