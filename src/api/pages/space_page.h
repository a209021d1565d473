// /debug/space: which prefixes take how much of the database, one level at a time.
#pragma once

#include "api/context.h"
#include "rpc/http.h"

namespace etcd::api {

// `?prefix=/registry/pods/` lists what is below that, `&format=json` for programs. The
// request must have passed refuse_private_page().
rpc::HttpResponse space_page(const Context& context, const rpc::HttpRequest& request);

}  // namespace etcd::api
