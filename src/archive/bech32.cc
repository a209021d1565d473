#include "archive/bech32.h"

#include <array>
#include <cstdint>
#include <utility>
#include <vector>

#include "base/go_text.h"

namespace etcd::archive {

namespace {

constexpr std::string_view kBech32Digits = "qpzry9x8gf2tvdw0s3jn54khce6mua7l";
constexpr std::size_t kBech32ChecksumDigits = 6;

class Bech32Checksum {
 public:
  explicit Bech32Checksum(std::string_view name) {
    for (const char c : name) add(static_cast<unsigned char>(c) >> 5);
    add(0);
    for (const char c : name) add(static_cast<unsigned char>(c) & 31);
  }
  void add(std::uint32_t value) {
    constexpr std::array<std::uint32_t, 5> kGenerator = {0x3b6a57b2, 0x26508e6d, 0x1ea119fa,
                                                         0x3d4233dd, 0x2a1462b3};
    const std::uint32_t top = state_ >> 25;
    state_ = ((state_ & 0x1ffffff) << 5) ^ value;
    for (std::size_t i = 0; i < kGenerator.size(); ++i) {
      if (((top >> i) & 1) != 0) state_ ^= kGenerator[i];
    }
  }
  bool is_good() const { return state_ == 1; }
  // Returns the digits that make the checksum good.
  std::string finish() {
    for (std::size_t i = 0; i < kBech32ChecksumDigits; ++i) add(0);
    std::string digits;
    for (std::size_t i = kBech32ChecksumDigits; i-- > 0;)
      digits += kBech32Digits[((state_ ^ 1) >> (5 * i)) & 31];
    return digits;
  }

 private:
  std::uint32_t state_ = 1;
};

}  // namespace

std::optional<std::string> bech32_decode(std::string_view name, std::string_view text) {
  const std::string lower = base::lower_case(text);
  const bool has_lower = text.find_first_of("abcdefghijklmnopqrstuvwxyz") != std::string::npos;
  if (has_lower && lower != text) return std::nullopt;
  if (lower.size() < name.size() + 1 + kBech32ChecksumDigits || !lower.starts_with(name) ||
      lower[name.size()] != '1')
    return std::nullopt;

  Bech32Checksum checksum(name);
  std::string bytes;
  std::uint32_t bits = 0, count = 0;
  const std::string_view digits = std::string_view(lower).substr(name.size() + 1);
  for (std::size_t i = 0; i < digits.size(); ++i) {
    const std::size_t value = kBech32Digits.find(digits[i]);
    if (value == std::string_view::npos) return std::nullopt;
    checksum.add(static_cast<std::uint32_t>(value));
    if (i >= digits.size() - kBech32ChecksumDigits) continue;
    bits = (bits << 5 | static_cast<std::uint32_t>(value)) & 0xfff;
    count += 5;
    if (count < 8) continue;
    count -= 8;
    bytes += static_cast<char>(bits >> count);
  }
  const bool is_whole = count < 5 && (bits & ((1u << count) - 1)) == 0;
  if (!checksum.is_good() || !is_whole) return std::nullopt;
  return bytes;
}

std::string bech32_encode(std::string_view name, std::string_view bytes) {
  Bech32Checksum checksum(name);
  std::string text = std::string(name) + '1';
  const auto byte = [&](std::size_t at) -> std::uint32_t {
    return at < bytes.size() ? static_cast<unsigned char>(bytes[at]) : 0;
  };
  for (std::size_t bit = 0; bit < 8 * bytes.size(); bit += 5) {
    const std::uint32_t value = (byte(bit / 8) << 8 | byte(bit / 8 + 1)) >> (11 - bit % 8) & 31;
    checksum.add(value);
    text += kBech32Digits[value];
  }
  return text + checksum.finish();
}

}  // namespace etcd::archive
