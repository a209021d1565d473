// The rules of the pages below /debug/ that show keys or clients: only root may read them, and they
// have no CORS headers, so that a web site cannot read them through its visitor's browser.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "api/auth/callers.h"
#include "api/context.h"
#include "rpc/http.h"

namespace etcd::api {

bool is_private_page(std::string_view path);

// With auth enabled, fails unless the token in `Authorization` or the certificate names a user with
// the role root.
Status check_admin(const Context& context, const Callers& callers, const rpc::HttpRequest& request);

// Returns 405 unless the method is GET, and 403 if check_admin() fails.
std::optional<rpc::HttpResponse> refuse_private_page(const Context& context, const Callers& callers,
                                                     const rpc::HttpRequest& request);

// Returns the refusal of a port that does not serve keys over HTTP. Tools then use etcdpp.Pages.
rpc::HttpResponse only_over_grpc();

// Returns 200 with `json`, which a browser must neither cache nor take for anything else.
rpc::HttpResponse private_json(std::string json);

}  // namespace etcd::api
