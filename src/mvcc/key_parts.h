// Splits a single key into parts and words, to name a prefix that it may share with other keys.
//
// A part ends with a separator: `/`, `:` or `|`. A word is a run of ASCII letters, together with
// the punctuation that ends it. All functions return a prefix of `key`, which is empty if there is
// no such part or word. They look at no more than kMaxPartBytes bytes for each part.
#pragma once

#include <cstddef>
#include <string_view>

namespace etcd::mvcc {

inline constexpr std::size_t kMaxPartBytes = 256;

// Returns the key up to the first separator after the byte at `from`.
std::string_view through_part(std::string_view key, std::size_t from);
// Returns the key up to the end of the word at `from`. One separator may precede the word.
std::string_view through_word(std::string_view key, std::size_t from);

// Returns the first part, as /registry/ or session:, or else the first word, as images. or user.
std::string_view top_group_of(std::string_view key);
// Returns the first two parts, as /registry/pods/, or else the top group.
std::string_view group_of(std::string_view key);

}  // namespace etcd::mvcc
