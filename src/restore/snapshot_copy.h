// Copies the db out of a snapshot file.
//
// `snapshot save` writes the db followed by the 32 bytes of its SHA-256. A db that was copied from
// a data folder has no digest. The file's size distinguishes the two, since a db consists of whole
// pages.
#pragma once

#include <string>

#include "base/file.h"
#include "base/result.h"
#include "restore/progress.h"

namespace etcd::restore {

struct SnapshotCopy {
  std::string from;          // the snapshot file
  std::string to;            // a new file for the db
  bool check_digest = true;  // false: --skip-hash-check
};

// Copies the db durably; needs only some buffers in memory. Errors: kInvalid with etcd's text if
// the digest is missing or wrong; kCorrupt if the file shrinks meanwhile; those of the file system.
// After an error `to` is incomplete.
Status copy_db(base::FileSystem& files, const SnapshotCopy& copy, const Progress& progress);

// Fails like copy_db() if the file has a wrong digest, and also if it ends within its digest or
// within a page. A db without a digest passes.
Status check_snapshot_digest(base::FileSystem& files, const std::string& path,
                             const Progress& progress);

// Some bytes that are equal for copies of a snapshot, and differ between snapshots: a hash of the
// db's meta pages and of the file's end, where the digest is.
Result<std::string> snapshot_fingerprint(base::FileSystem& files, const std::string& path);

}  // namespace etcd::restore
