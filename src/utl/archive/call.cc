#include "utl/archive/call.h"

#include <algorithm>
#include <utility>

#include "cluster/member.h"
#include "datadir/moves.h"
#include "s3/target.h"
#include "utl/printing.h"
#include "utl/service/server_settings.h"

namespace etcd::utl {

namespace {

bool has_folder_of_cluster(base::FileSystem& files, const std::string& path) {
  constexpr std::size_t kMinIdDigits = 12;
  const auto is_id = [](const std::string& name) {
    return name.size() >= kMinIdDigits && cluster::parse_hex_id(name);
  };
  return std::ranges::any_of(datadir::list_or_none(files, path), is_id);
}

// A prefix like /registry/ looks like a folder. So where both may stand, a folder counts as the
// archive only if it looks like one.
bool begins_with_archive(const std::vector<std::string>& words, const ArchiveUsage& usage,
                         const std::string& of_server, base::FileSystem& files) {
  if (words.size() <= usage.min_words) return false;
  return words.size() > usage.max_words || of_server.empty() || words.front() == of_server ||
         s3::is_s3(words.front()) || has_folder_of_cluster(files, words.front());
}

void take_place(ArchiveCall& call) {
  call.place = call.words.front();
  call.words.erase(call.words.begin());
}

Status take_server_settings(ArchiveCall& call, const ArchiveUsage& usage) {
  TRY(read_server_of(call));
  if (begins_with_archive(call.words, usage, call.server->archive.value_or(""), call.world.files))
    take_place(call);
  return take_archive_of_server(call);
}

}  // namespace

Status read_server_of(ArchiveCall& call) {
  TRY_ASSIGN(call.server,
             read_own_server_settings(call.settings.host.settings_from, call.world.files));
  return {};
}

Status take_archive_of_server(ArchiveCall& call) {
  const ServerSettings& server = *call.server;
  Settings::Archive& flags = call.settings.archive;
  if (!flags.has_key_file) TRY(complete_path(flags.key_file, server.key_file, "--key-file"));
  TRY(complete_path(call.place, server.archive, "the archive as an argument"));
  if (call.place.empty())
    return fail(Errc::kInvalid, "the server has no --archive-to; give the archive as an argument");
  adopt_storage_variables(server);
  return {};
}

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

std::vector<cli::Flag> archive_flags(Settings& settings) {
  return {{.name = "key-file",
           .value = &settings.archive.key_file,
           .help = "The --archive-key-file of the servers, if the archive is encrypted; "
                   "the default is ETCD_ARCHIVE_KEY_FILE",
           .was_given = &settings.archive.has_key_file},
          {.name = "cluster",
           .value = &settings.archive.cluster,
           .help = "The ID of the cluster whose data is read. With this flag, restore and "
                   "put-back accept an unrelated cluster's data"},
          {.name = "history",
           .value = &settings.archive.history,
           .help = "The ID of the history to read, if the archive has several"},
          {.name = "accept-less",
           .value = &settings.archive.accepts_less,
           .help = "If the archive lacks the requested state, use the closest earlier state"},
          {.name = "writer",
           .value = &settings.archive.writer,
           .help = "The ID of the clone to read, if two clones have written to an archive of "
                   "format version 1"}};
}

cli::Flag archive_from_flag(Settings& settings) {
  return {.name = "settings-from",
          .value = &settings.host.settings_from,
          .help =
              "Take the archive, its key and its credentials from the server's settings. `SOURCE` "
              "is etcd.service, a file of variables, the configuration file, a static pod's "
              "manifest, 'process' or 'environment'",
          .was_given = &settings.host.has_settings_from};
}

}  // namespace etcd::utl
