#include "member/repair_pages.h"

#include <algorithm>
#include <string>
#include <utility>

#include "node/progress/mtu_check.h"

namespace etcd::member {

namespace {

rpc::HttpResponse take_db_request(node::LocalNode& node, const rpc::HttpRequest& request) {
  if (request.method != "POST") return rpc::method_not_allowed("POST");
  if (request.header("x-etcd-cluster-id") != cluster::to_hex(node.status().cluster_id))
    return rpc::plain_error(412, "cluster ID mismatch");
  const MemberId asker(cluster::parse_hex_id(request.header("x-server-from")).value_or(0));
  const Status begun = node.send_db(asker);
  if (begun) return {.status = 202};
  if (begun.error().code == Errc::kMemberNotFound) return rpc::plain_error(404, "member not found");
  return rpc::plain_error(503, "this member is not sound");
}

}  // namespace

rpc::HttpResponse state_page(const node::MemberState& state) {
  return {.status = 200,
          .headers = {{"Content-Type", "application/json"}},
          .body = base::Rope(node::member_state_json(state) + "\n")};
}

rpc::HttpHandler with_repair_pages(node::LocalNode& node,
                                   const std::atomic<node::Stopping>& stopping,
                                   rpc::HttpHandler others) {
  return [&node, &stopping, others = std::move(others)](rpc::HttpRequest request,
                                                        rpc::HttpResponder responder) {
    if (request.path == node::kDbRequestPath)
      return std::move(responder).respond(take_db_request(node, request));
    const bool is_brief = request.path == node::kProgressPath;
    if (request.path != node::kStatePath && !is_brief)
      return others(std::move(request), std::move(responder));
    if (is_brief && request.method == "POST") {
      const std::size_t bytes = std::min(request.body.size(), node::MtuCheck::kLargeBytes);
      return std::move(responder).respond(
          {.status = 200, .body = base::Rope(std::string(bytes, ' '))});
    }
    if (request.method != "GET")
      return std::move(responder).respond(rpc::method_not_allowed("GET"));
    node.state(
        [&stopping, is_brief, responder = std::move(responder)](node::MemberState state) mutable {
          state.stopping = stopping;
          if (is_brief) state.digests.clear();
          std::move(responder).respond(state_page(state));
        });
  };
}

}  // namespace etcd::member
