// Reading a db file that nobody writes: a snapshot, or the db of a member that has stopped.
#pragma once

#include <functional>
#include <string>

#include "base/file.h"
#include "base/result.h"
#include "bolt/read_tx.h"

namespace etcd::bolt {

// The newest version in the file, which is never written, so it may be read-only. Others may read
// it at the same time; a server may not open it while a copy of the ReadTx lives. `fs` must outlive
// that. Errors: kNotExist, kLocked (a process writes it), kCorrupt, kUnsupported (page size), kIo.
Result<ReadTx> read_file(base::FileSystem& fs, const std::string& path,
                         OnMismatch on_mismatch = {});

// Calls `read` without the lock, for the db of a server that hardly writes. A commit may reuse
// pages under the reader, so after a commit the result is dropped and `read` is called again.
// Errors: those of read_file() and of `read`; kLocked if commits have disturbed several attempts.
Status read_file_in_use(base::FileSystem& fs, const std::string& path,
                        const std::function<Status(const ReadTx&)>& read);

}  // namespace etcd::bolt
