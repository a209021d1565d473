// `etcdutl archive follow`.
#pragma once

#include <memory>
#include <string>

#include "base/file.h"
#include "cli/command.h"
#include "utl/settings.h"

namespace etcd::utl {

// Waits until no other process works on the copy.
// Errors: those of archive::try_lock_copy() and of the progress.
Result<std::unique_ptr<base::File>> lock_copy(const std::string& folder, const World& world);

cli::Command follow_command(const Settings& settings, const World& world);

}  // namespace etcd::utl
