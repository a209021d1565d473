// What all `archive` commands share: the archive is their first argument, or is in --settings-from.
#pragma once

#include <cstddef>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "cli/command.h"
#include "utl/service/server_settings.h"
#include "utl/settings.h"

namespace etcd::utl {

struct ArchiveCall {
  const World& world;
  Settings settings = {};                     // It has the server's key file.
  std::string place = {};                     // It is a folder, or s3://bucket/prefix.
  std::vector<std::string> words = {};        // The arguments after the archive.
  std::optional<ServerSettings> server = {};  // The settings of --settings-from.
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

// The two steps of --settings-from, for a command that may need no archive. The first sets
// `call.server`. The second takes the archive, its key and its credentials from there, unless the
// call has its own. Errors: kInvalid.
Status read_server_of(ArchiveCall& call);
Status take_archive_of_server(ArchiveCall& call);

// The flags that choose the key and the history of an archive.
std::vector<cli::Flag> archive_flags(Settings& settings);
cli::Flag archive_from_flag(Settings& settings);

}  // namespace etcd::utl
