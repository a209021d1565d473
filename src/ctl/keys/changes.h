// How the responses to `put` and `del` are printed, also within the response to a `txn`.
#pragma once

#include "client/messages.h"
#include "ctl/answers.h"

namespace etcd::ctl {

Views views_of(const Session& session, const client::PutResponse& response);
Views views_of(const Session& session, const client::DeleteRangeResponse& response);

}  // namespace etcd::ctl
