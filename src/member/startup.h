// What a starting server looks at and says before it opens anything.
#pragma once

#include <string>

#include "base/file.h"
#include "base/log.h"
#include "base/result.h"
#include "datadir/paths.h"
#include "member/settings.h"

namespace etcd::member {

inline datadir::Paths paths_of(const Config& config) {
  return datadir::Paths(config.member.data_dir, config.member.wal_dir);
}

// Looks into the data folder and says in the log what it found. kInvalid for a folder that is not a
// member's, or that can't be read or written.
Status inspect_data_dir(const Config& config, base::FileSystem& files, base::Logger& logger);

// The line "starting an etcd server" with the effective settings, under etcd's names.
void log_summary(const Config& config, bool member_initialized, base::Logger& logger);

}  // namespace etcd::member
