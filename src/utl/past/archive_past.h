// Reads old keys from an archive.
#pragma once

#include <memory>
#include <optional>

#include "base/ids.h"
#include "base/result.h"
#include "utl/archive/opened_archive.h"
#include "utl/past/key_source.h"
#include "utl/progress.h"

namespace etcd::utl {

// Finds the state at which `archive` was opened. If the keys are meant for a `target`, its
// history is preferred, and any other causes a warning. `archive` and `progress` must outlive the
// result. Errors: those of archive::find_target(); kInvalid for the state of an unrelated cluster,
// unless a flag names that cluster.
Result<std::unique_ptr<KeySource>> open_archive_past(OpenedArchive& archive,
                                                     std::optional<ClusterId> target,
                                                     const Progress& progress);

}  // namespace etcd::utl
