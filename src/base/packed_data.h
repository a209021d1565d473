// Recognizes data that was compressed, archived or encrypted, so that an error can name the cause.
#pragma once

#include <algorithm>
#include <array>
#include <cstddef>
#include <string_view>

namespace etcd::base {

// describe_packed_data() looks at no more than this many bytes.
inline constexpr std::size_t kPackedDataHeadBytes = 262;

// Returns the kind of data that begins with `head` and a remedy, or an empty text.
inline std::string_view describe_packed_data(std::string_view head) {
  struct Kind {
    std::size_t offset;
    std::string_view magic;
    std::string_view text;
  };
  constexpr std::array<Kind, 9> kKinds = {{
      {0, "\x1f\x8b", "gzip data; unpack it with gunzip"},
      {0, "\x28\xb5\x2f\xfd", "zstd data; unpack it with unzstd"},
      {0, "\3757zXZ", "xz data; unpack it with unxz"},
      {0, "BZh", "bzip2 data; unpack it with bunzip2"},
      {0, "\x04\x22\x4d\x18", "lz4 data; unpack it with unlz4"},
      {0, "PK\x03\x04", "a zip archive; unpack it with unzip"},
      {0, "7z\xbc\xaf", "a 7z archive; unpack it with 7z x"},
      {257, "ustar", "a tar archive; unpack it with tar -xf"},
      {0, "age-encryption.org/", "encrypted data; decrypt it with age -d"},
  }};
  for (const Kind& kind : kKinds) {
    if (head.substr(std::min(kind.offset, head.size())).starts_with(kind.magic)) return kind.text;
  }
  return {};
}

}  // namespace etcd::base
