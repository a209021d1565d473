#include "utl/archive_commands.h"

#include <algorithm>
#include <iterator>

#include "utl/archive_call.h"
#include "utl/archive_check.h"
#include "utl/archive_follow.h"
#include "utl/archive_listing.h"
#include "utl/archive_removal.h"
#include "utl/archive_restore_command.h"
#include "utl/past_commands.h"

namespace etcd::utl {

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

cli::Command archive_command(Settings& settings, const World& world) {
  cli::Command command{
      .use = "archive <subcommand>",
      .summary = "Inspects and restores an archive, the continuous backup that --archive-to writes",
      .flags = archive_flags(settings),
      .commands = {list_command(settings, world), check_command(settings, world),
                   follow_command(settings, world), remove_history_command(settings, world)}};
  std::ranges::move(past_commands(settings, world), std::back_inserter(command.commands));
  for (cli::Command& reader : command.commands) reader.flags.push_back(archive_from_flag(settings));
  command.commands.push_back(restore_archive_command(settings, world));
  return command;
}

}  // namespace etcd::utl
