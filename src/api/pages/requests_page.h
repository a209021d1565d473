// /debug/requests: the lists of slow requests, of deletions and of changes, or all requests as they
// end, as lines of JSON. docs/internals/pages.md has the parameters.
#pragma once

#include "api/auth/callers.h"
#include "api/context.h"
#include "api/pages/http_health.h"
#include "api/requests/recorder.h"
#include "rpc/http.h"

namespace etcd::api {

// Call it on a loop, for a request that refuse_private_page() has let pass. The first three
// arguments must outlive the loop's run.
void serve_requests_page(Context& context, const Callers& callers, Recorder& recorder,
                         rpc::HttpRequest request, rpc::HttpResponder responder);

// Whether the request asks for all requests as they end.
bool follows_requests(const rpc::HttpRequest& request);
// Returns the follower of such a request, without the functions that write to its response.
Followers::Request follower_for(Context& context, const Callers& callers, rpc::HttpRequest request);
rpc::HttpResponse too_many_followers();

// Answers with one of the lists, for a request that refuse_private_page() has let pass. After a
// search in the request log, it answers on another thread.
void answer_with_requests(const Context& context, const Recorder& recorder,
                          const rpc::HttpRequest& request, HttpAnswer answer);

}  // namespace etcd::api
