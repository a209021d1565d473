// Spool: holds values that a command needs again later, without keeping them all in memory.
//
// The first 16 MiB need no file. The others go to a file in TMPDIR that has no name, so it vanishes
// with the process. Owner: one thread. Errors: those of base::File, with a hint at TMPDIR.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>

#include "base/file.h"
#include "base/result.h"

namespace etcd::cli {

// Returns a new name in TMPDIR.
std::string temporary_path(std::string_view suffix);

class Spool {
 public:
  struct Place {
    std::uint64_t offset = 0;
    std::uint32_t size = 0;
    std::uint32_t capacity = 0;
  };

  // Stores a value below 4 GiB, and sets `place`. It replaces the value that `place` has had.
  Status store(std::string_view value, Place& place);
  Result<std::string> read(const Place& place) const;

 private:
  Status write(std::uint64_t offset, std::string_view bytes);

  std::unique_ptr<base::File> file_;
  std::uint64_t file_bytes_ = 0;
  std::string tail_;  // The values after those in the file.
};

}  // namespace etcd::cli
