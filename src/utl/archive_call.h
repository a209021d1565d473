// What all `archive` commands share: the archive is their first argument, or is in --settings-from.
#pragma once

#include <cstddef>
#include <functional>
#include <string>
#include <vector>

#include "cli/command.h"
#include "utl/commands.h"

namespace etcd::utl {

struct ArchiveCall {
  const World& world;
  Settings settings = {};               // It has the server's key file.
  std::string place = {};               // It is a folder, or s3://bucket/prefix.
  std::vector<std::string> words = {};  // The arguments after the archive.
};

// How many arguments follow the archive.
struct ArchiveUsage {
  std::size_t min_words;
  std::size_t max_words;
  std::string error;
};

// Makes the function of a command. With --settings-from, it also sets the server's variables for S3
// in this process.
std::function<cli::Outcome(const cli::Arguments&)> on_archive(
    ArchiveUsage usage, const Settings& settings, const World& world,
    std::function<cli::Outcome(const ArchiveCall&)> run);

// The same for a command without such an argument. Errors: kInvalid.
Result<ArchiveCall> call_on_own_archive(const Settings& settings, const World& world);

cli::Flag archive_from_flag(Settings& settings);

}  // namespace etcd::utl
