// Progress: long operations call it between their steps.
#pragma once

#include "restore/progress.h"

namespace etcd::utl {

using restore::Progress;

}  // namespace etcd::utl
