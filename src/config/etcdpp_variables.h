// The variables ETCDPP_INDEX_FILE, _MOVE_PAGES, _PROGRESS_ON_READ and _SPACE_ALARM: second names of
// four flags. Unlike ETCD_* variables, they also apply when there is a configuration file.
#pragma once

#include "base/result.h"
#include "config/config.h"

namespace etcd::config {

// Sets each of these flags from its variable, unless the flag was set in another way. Errors:
// kInvalid if a variable has an invalid value, even if its flag is set.
Status read_etcdpp_variables(Config& config);

}  // namespace etcd::config
