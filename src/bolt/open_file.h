// Opening a db file: making it if need be, locking it, finding the newest meta page.
#pragma once

#include <cstdint>
#include <memory>
#include <string>

#include "base/file.h"
#include "base/result.h"
#include "bolt/db.h"
#include "bolt/meta.h"

namespace etcd::bolt {

struct OpenedFile {
  std::unique_ptr<base::File> file;  // locked
  std::unique_ptr<base::Mapping> mapping;
  std::uint64_t file_size = 0;
  Meta meta;  // its high-water mark lies within the file
};

// Makes the file if it is missing or empty, durably and all at once. Errors: kLocked (another process is making it),
// kUnsupported (page size), kNoSpace, kIo.
Status make_file_if_missing(base::FileSystem& fs, const std::string& path, std::uint32_t page_size);

// As Db::open_existing(); with kRead the file can't be written, and others may read it, too.
// Errors: kNotExist, kLocked, kCorrupt, kUnsupported (page size), kIo.
Result<OpenedFile> open_file(base::FileSystem& fs, const std::string& path, const Options& options,
                             base::OpenMode mode = base::OpenMode::kReadWrite);

// The part of open_file() after the lock.
Result<OpenedFile> map_file(std::unique_ptr<base::File> file, const Options& options);

// Maps the file with room for `wanted` bytes, and for a quarter more than `needed`. The mapping is
// smaller, but never below `needed`, where address space is limited (`ulimit -v`, emulators,
// sandboxes): the process also needs some for its heap, its threads' stacks and a defragmented
// copy. Errors: kIo.
Result<std::unique_ptr<base::Mapping>> map_with_room(base::File& file, std::uint64_t wanted,
                                                     std::uint64_t needed);

// Two meta pages, an empty stored free list, an empty leaf: what bbolt starts with.
std::string initial_pages(std::uint32_t page_size);

}  // namespace etcd::bolt
