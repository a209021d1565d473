// The state that --restore-from, --restore-to and --restore-history ask for.
#pragma once

#include <optional>
#include <string>

#include "archive/target.h"
#include "base/file.h"
#include "base/result.h"
#include "member/settings.h"

namespace etcd::member {

// Errors: kInvalid.
Result<archive::Target> restore_target(const LifecycleConfig& flags);

// Returns the text by which archive/restore_mark.h recognizes the request. It names the state, not
// its spelling or its path, and --initial-cluster-token. Returns nothing without a request, and for
// the archive's newest state, which is never outdated. Errors: kInvalid.
Result<std::optional<std::string>> identify_request(const Config& config, base::FileSystem& files);

}  // namespace etcd::member
