// Finds the server in the command of a unit, after programs that only start it.
#pragma once

#include "base/file.h"
#include "base/result.h"
#include "utl/service/service_unit.h"

namespace etcd::utl {

// Removes wrappers such as `ionice -c2`, `env NAME=value` or a plain `sh -c`, and adds the
// variables that they set. Errors: kInvalid if the program that remains is not etcd's, or is a
// script.
Status unwrap_server_command(base::FileSystem& files, ServiceUnit& unit);

}  // namespace etcd::utl
