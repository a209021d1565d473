#include "server/repair/pages.h"

#include <utility>

namespace etcd::server {

rpc::HttpHandler with_repair_pages(node::LocalNode& node, rpc::HttpHandler others) {
  return
      [&node, others = std::move(others)](rpc::HttpRequest request, rpc::HttpResponder responder) {
        if (request.path != node::kStatePath)
          return others(std::move(request), std::move(responder));
        if (request.method != "GET")
          return std::move(responder).respond(rpc::method_not_allowed("GET"));
        node.state([responder = std::move(responder)](const node::MemberState& state) mutable {
          std::move(responder).respond({.status = 200,
                                        .headers = {{"Content-Type", "application/json"}},
                                        .body = base::Rope(node::member_state_json(state) + "\n")});
        });
      };
}

}  // namespace etcd::server
