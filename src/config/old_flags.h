// Flags of etcd 3.4 to 3.6 that 3.7 has renamed or removed. They are accepted, so that a member
// keeps its settings when its program is replaced.
#pragma once

#include <string>
#include <vector>

#include "base/result.h"
#include "config/flags.h"

namespace etcd::config {

// Their values go to Config::old.
std::vector<Flag> old_flag_table(Config& config);

// Gives each value to the flag's successor, unless that is set itself.
// Errors: kInvalid for a bad value, and for what this program cannot do.
Status take_old_flags(Config& config);

// One sentence for each old flag that is set.
std::vector<std::string> describe_old_flags(const Config& config);

}  // namespace etcd::config
