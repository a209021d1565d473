// Explains why a file that was given as a database or snapshot is not one.
#pragma once

#include <array>
#include <string>

#include "base/file.h"
#include "base/packed_data.h"
#include "base/result.h"

namespace etcd::bolt {

// Returns the cause and its remedy, or an empty text if the file may be a database.
inline Result<std::string> describe_foreign_file(base::File& file) {
  TRY_ASSIGN(const std::uint64_t size, file.size());
  if (size == 0) return "the file is empty, or is a pipe instead of a regular file";
  std::array<char, base::kPackedDataHeadBytes> head{};
  TRY_ASSIGN(const std::size_t got, file.pread(0, head.data(), head.size()));
  const std::string packed(base::describe_packed_data({head.data(), got}));
  return packed.empty() ? packed : "the file is " + packed;
}

}  // namespace etcd::bolt
