// Finds a state within one history.
#pragma once

#include "archive/history.h"
#include "archive/store.h"
#include "archive/target.h"
#include "base/result.h"

namespace etcd::archive {

// Sets the goal and the base of a source that has its history and target. Errors: as find_target().
Status find_in_history(Store& store, Source& source);

// Sets the base from which the log leads to the goal. If there is a gap and the source accepts
// less, the goal becomes the state before the gap. Errors: kNotExist, with the choices.
Status choose_base(Source& source);

// If the error is about an object that cannot be read, takes that object out of the source's
// history, and notes why. The source then needs a new base. Returns any other error.
Status skip_unreadable(Source& source, const Error& error);

}  // namespace etcd::archive
