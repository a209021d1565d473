#include "utl/archive_call.h"

#include <filesystem>
#include <system_error>
#include <utility>

#include "s3/target.h"
#include "utl/past_commands.h"
#include "utl/server_settings.h"

namespace etcd::utl {

namespace {

// A prefix like /registry/ looks like a folder. So where both may stand, only a bucket or the
// server's own folder counts as the archive.
bool begins_with_archive(const std::vector<std::string>& words, const ArchiveUsage& usage,
                         const std::string& of_server) {
  if (words.size() <= usage.min_words) return false;
  std::error_code is_missing;
  return words.size() > usage.max_words || of_server.empty() || s3::is_s3(words.front()) ||
         std::filesystem::equivalent(words.front(), of_server, is_missing);
}

void take_place(ArchiveCall& call) {
  call.place = call.words.front();
  call.words.erase(call.words.begin());
}

Status take_server_settings(ArchiveCall& call, const ArchiveUsage& usage) {
  TRY_ASSIGN(const ServerSettings server,
             read_own_server_settings(call.settings.host.settings_from, call.world.files));
  Settings::Archive& flags = call.settings.archive;
  if (!flags.has_key_file) TRY(complete_path(flags.key_file, server.key_file, "--key-file"));
  if (begins_with_archive(call.words, usage, server.archive.value_or(""))) take_place(call);
  TRY(complete_path(call.place, server.archive, "the archive as an argument"));
  if (call.place.empty())
    return fail(Errc::kInvalid, "the server has no --archive-to; give the archive as an argument");
  adopt_storage_variables(server);
  return {};
}

}  // namespace

std::function<cli::Outcome(const cli::Arguments&)> on_archive(
    ArchiveUsage usage, const Settings& settings, const World& world,
    std::function<cli::Outcome(const ArchiveCall&)> run) {
  return [usage = std::move(usage), &settings, &world,
          run = std::move(run)](const cli::Arguments& arguments) -> cli::Outcome {
    ArchiveCall call{.world = world, .settings = settings, .words = arguments.words};
    if (!settings.host.settings_from.empty()) {
      TRY(outcome_of(take_server_settings(call, usage)));
    } else if (call.words.empty()) {
      return cli::bad_arguments(usage.error);
    } else {
      take_place(call);
    }
    if (call.words.size() < usage.min_words || call.words.size() > usage.max_words)
      return cli::bad_arguments(usage.error);
    return run(call);
  };
}

cli::Flag archive_from_flag(Settings& settings) {
  return {.name = "settings-from",
          .value = &settings.host.settings_from,
          .help =
              "Take the archive, its key and its credentials from the server's settings. `SOURCE` "
              "is etcd.service, a file of variables, the configuration file, a static pod's "
              "manifest, or the word environment"};
}

}  // namespace etcd::utl
