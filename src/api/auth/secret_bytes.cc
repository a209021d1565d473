#include "api/auth/secret_bytes.h"

#include <unistd.h>

#include <algorithm>
#include <cerrno>

#include "base/check.h"

namespace etcd::api {

// By getentropy(), as OpenSSL does: cmake/static_program.cc has one for hosts without that call.
void fill_with_secret(std::uint8_t* bytes, std::size_t size) {
  constexpr std::size_t kMostAtOnce = 256;
  while (size > 0) {
    const std::size_t part = std::min(size, kMostAtOnce);
    CHECK(getentropy(bytes, part) == 0, errno);
    bytes += part;
    size -= part;
  }
}

// Bytes that would favour some letters are thrown away.
std::string secret_letters(std::size_t count) {
  constexpr std::string_view kLetters = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ";
  constexpr std::size_t kFair = 256 / kLetters.size() * kLetters.size();
  std::string letters;
  while (letters.size() < count) {
    for (const std::uint8_t byte : secret_bytes<32>()) {
      if (byte < kFair && letters.size() < count) letters += kLetters[byte % kLetters.size()];
    }
  }
  return letters;
}

}  // namespace etcd::api
