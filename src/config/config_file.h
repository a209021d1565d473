// The configuration file: YAML, of which JSON is a part. Keys are the names of flags, in any case; TLS, discovery and socket options have maps of
// their own. A map may merge others (`<<: *base`); of equal keys the later one counts.
#pragma once

#include <string_view>

#include "base/result.h"
#include "config/config.h"

namespace etcd::config {

// Reads the bytes of a file on top of `config`, which holds defaults and, for errors, the file's
// path. Values may have any type in which their meaning is clear (config_value.h); unknown keys are
// passed over, as in etcd. `initial-cluster` is dropped if discovery is configured and it was left
// alone. kInvalid with etcd's text where one of its own rules is broken.
Status read_config_file(std::string_view file, Config& config);

}  // namespace etcd::config
