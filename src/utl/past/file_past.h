// Reads old keys from a database and its WAL, without changing either.
#pragma once

#include <memory>
#include <optional>

#include "base/file.h"
#include "base/ids.h"
#include "base/result.h"
#include "utl/files/stored_files.h"
#include "utl/past/key_source.h"

namespace etcd::utl {

// Without `at`, the state is the newest. Warns on stderr if the WAL is missing, or is not of
// the cluster `target`. `files` must outlive the result. Errors: those of bolt::read_file() and of
// apply::StateMachine; kCompacted; kInvalid for a wrong digest, a future revision, or an unusable
// WAL, unless the database alone has `at`.
Result<std::unique_ptr<KeySource>> open_file_past(base::FileSystem& files,
                                                  const StoredFiles& stored,
                                                  std::optional<Revision> at,
                                                  std::optional<ClusterId> target);

}  // namespace etcd::utl
