// v3lockpb.Lock. The oldest key under a name holds the lock: see contender.h.
#pragma once

#include "api/calls/methods.h"
#include "api/requests/recorder.h"

namespace etcd::api {

// `recorder` must outlive the calls.
void register_lock_service(Methods& methods, Recorder& recorder);

}  // namespace etcd::api
