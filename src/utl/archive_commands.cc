#include "utl/archive_commands.h"

#include "utl/archive/call.h"
#include "utl/archive/check.h"
#include "utl/archive/follow.h"
#include "utl/archive/get.h"
#include "utl/archive/listing.h"
#include "utl/archive/log.h"
#include "utl/archive/removal.h"
#include "utl/put_back/command.h"
#include "utl/restore/archive_command.h"

namespace etcd::utl {

cli::Command archive_command(Settings& settings, const World& world) {
  cli::Command command{
      .use = "archive <subcommand>",
      .summary = "Inspects and restores an archive, the continuous backup that --archive-to writes",
      .flags = archive_flags(settings),
      .commands = {list_command(settings, world), check_command(settings, world),
                   follow_command(settings, world), remove_history_command(settings, world),
                   archive_get_command(settings, world), log_command(settings, world),
                   archive_put_back_command(settings, world)}};
  for (cli::Command& reader : command.commands) reader.flags.push_back(archive_from_flag(settings));
  command.commands.push_back(restore_archive_command(settings, world));
  return command;
}

}  // namespace etcd::utl
