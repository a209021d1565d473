#include "base/base64.h"

#include <array>
#include <cstdint>

namespace etcd::base {

namespace {

constexpr std::string_view kFirstDigits = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789";

// A table, because branches on random digits are mispredicted. -1: it is none of the first digits.
constexpr auto kDigitValues = [] {
  std::array<std::int8_t, 256> values{};
  values.fill(-1);
  for (std::size_t value = 0; value < kFirstDigits.size(); ++value)
    values[static_cast<unsigned char>(kFirstDigits[value])] = static_cast<std::int8_t>(value);
  return values;
}();

tl::unexpected<Error> illegal(std::size_t at) { return fail(Errc::kInvalid, "illegal base64 data at input byte " + std::to_string(at)); }

}  // namespace

std::string base64_encode(std::string_view bytes, const Base64Form& form) {
  char digits[64];
  form.last_digits.copy(digits + kFirstDigits.copy(digits, sizeof digits), 2);
  std::string out(form.is_padded ? (bytes.size() + 2) / 3 * 4 : (bytes.size() * 4 + 2) / 3, '=');
  char* next = out.data();
  std::uint32_t bits = 0;
  int held = 0;
  for (const char byte : bytes) {
    bits = bits << 8 | static_cast<unsigned char>(byte);
    for (held += 8; held >= 6; held -= 6) *next++ = digits[bits >> (held - 6) & 63];
  }
  if (held > 0) *next = digits[bits << (6 - held) & 63];
  return out;
}

// `held` bits wait for the next digit: 4 after the second of a group, 2 after the third, which is twice the padding that they want.
Result<std::string> base64_decode(std::string_view text, const Base64Form& form) {
  auto values = kDigitValues;
  values[static_cast<unsigned char>(form.last_digits[0])] = 62;
  values[static_cast<unsigned char>(form.last_digits[1])] = 63;
  std::string out(text.size() / 4 * 3 + 2, '\0');
  char* next = out.data();
  std::uint32_t bits = 0;
  std::size_t held = 0;
  std::size_t padding = 0;
  for (std::size_t at = 0; at < text.size(); ++at) {
    if (text[at] == '\r' || text[at] == '\n') continue;
    if (text[at] == '=' && form.is_padded && held < 6 && padding < held / 2) {
      ++padding;
      continue;
    }
    const int value = values[static_cast<unsigned char>(text[at])];
    if (value < 0 || padding > 0) return illegal(at);
    bits = bits << 6 | static_cast<std::uint32_t>(value);
    held += 6;
    if (held < 8) continue;
    held -= 8;
    *next++ = static_cast<char>(bits >> held & 255);
  }
  out.resize(static_cast<std::size_t>(next - out.data()));
  const bool is_whole = held < 6 && (!form.is_padded || padding == held / 2);
  if (!is_whole) return illegal(text.size() - (8 - held) / 2);  // where the last group begins
  return out;
}

}  // namespace etcd::base
