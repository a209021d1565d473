// `etcdutl archive follow`.
#pragma once

#include "archive/follower.h"
#include "cli/command.h"
#include "utl/commands.h"

namespace etcd::utl {

// Waits until no other process works on the copy. Errors: those of try_lock() and of the progress.
Status lock_copy(archive::Follower& follower, const World& world);

cli::Command follow_command(const Settings& settings, const World& world);

}  // namespace etcd::utl
