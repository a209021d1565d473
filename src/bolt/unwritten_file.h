// A db file whose creation a power loss has cut short. Go's bbolt creates the file under its final
// name, and some disks drop synced writes.
#pragma once

#include <cstdint>
#include <string>

#include "base/file.h"
#include "base/result.h"

namespace etcd::bolt {

// Truncates the file to length 0, which Db::open() takes for a new db, if it is not a whole db and
// shows no trace of a transaction: each byte is zero, or that of a new db with this page size.
// Returns whether it did. Errors: kLocked, kIo.
Result<bool> clear_if_unwritten(base::FileSystem& files, const std::string& path,
                                std::uint32_t page_size);

}  // namespace etcd::bolt
