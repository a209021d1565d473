// Migration: converts the db of a stopped member to the format of another minor version, so that a
// server of that version can start from it.
//
// 3.6 added the field storageVersion to the db; 3.7 changed nothing.
#pragma once

#include <string>
#include <string_view>

#include "base/file.h"
#include "base/go_text.h"
#include "base/log.h"
#include "base/result.h"
#include "cluster/version.h"
#include "utl/progress.h"

namespace etcd::utl {

// Parses "X.Y", 3.5 or newer. Errors: kInvalid with etcd's text.
Result<cluster::Version> parse_target_version(std::string_view text);

struct MigrationOptions {
  std::string data_folder;
  cluster::Version target;
  bool force = false;              // set the version even if the migration is not possible
  base::Duration lock_timeout{0};  // as in utl/files/defragment.h
};

// Errors: kUnsupported with etcd's text if the version is not supported, or if a server of that
// version can't read the log; kNotExist, kLocked, kCorrupt, those of the file system.
Status migrate(base::FileSystem& files, const MigrationOptions& options, base::Logger& log,
               const Progress& progress);

}  // namespace etcd::utl
