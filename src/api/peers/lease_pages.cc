#include "api/peers/lease_pages.h"

#include <string>
#include <utility>

#include "api/errors.h"
#include "api/loop/lease_messages.h"
#include "api/pages/http_pages.h"
#include "base/failpoint.h"

namespace etcd::api {

namespace {

rpc::HttpResponse unreadable() { return rpc::plain_error(400, "error unmarshalling request"); }

rpc::HttpResponse refusal_for(const Error& error) {
  if (error.code == Errc::kLeaseNotFound) return rpc::plain_error(404, "lease not found");
  if (error.code == Errc::kTimeout || error.code == Errc::kNoLeader) {
    return rpc::plain_error(408, "waiting for node to catch up its applied index has timed out");
  }
  return rpc::plain_error(400, text_of(error));
}

rpc::HttpResponse protobuf(std::string body) {
  return {.status = 200, .headers = {{"Content-Type", "application/protobuf"}}, .body = base::Rope(std::move(body))};
}

}  // namespace

LeasePages::LeasePages(node::Node& node, rpc::Loop& loop)
    : questions_(node.make_lease_questions([&loop](rpc::Loop::Task answers) { loop.post(std::move(answers)); })) {
  loop.at_end_of_pass([this] { questions_->submit(); });
}

bool LeasePages::serves(const std::string& path) { return path == kLeasesPath || path == kLeaseInternalPath; }

void LeasePages::serve(const rpc::HttpRequest& request, rpc::HttpResponder responder) {
  if (request.method != "POST") return std::move(responder).respond(rpc::method_not_allowed("POST"));
  if (auto refused = refuse_large(request)) return std::move(responder).respond(std::move(*refused));
  request.path == kLeaseInternalPath ? describe(request, std::move(responder)) : renew(request, std::move(responder));
}

void LeasePages::renew(const rpc::HttpRequest& request, rpc::HttpResponder responder) {
  const auto asked = base::from_proto<client::LeaseKeepAliveRequest>(request.body.view());
  if (!asked) return std::move(responder).respond(unreadable());
  FAILPOINT(beforeServeHTTPLeaseRenew);
  auto done = [id = asked->ID, responder = std::move(responder)](const auto& ttl_s) mutable {
    if (!ttl_s) return std::move(responder).respond(refusal_for(ttl_s.error()));
    const client::LeaseKeepAliveResponse response{{}, id, *ttl_s};
    std::move(responder).respond(protobuf(with_empty_header(response)));
  };
  questions_->renew(LeaseId(asked->ID), std::move(done));
}

void LeasePages::describe(const rpc::HttpRequest& request, rpc::HttpResponder responder) {
  const auto asked = unwrap_lease_message<client::LeaseTimeToLiveRequest>(request.body.view());
  if (!asked) return std::move(responder).respond(unreadable());
  FAILPOINT(beforeLookupWhenForwardLeaseTimeToLive);
  using Keys = node::LeaseQuestions::Keys;
  const LeaseId id(asked->ID);
  auto done = [id, responder = std::move(responder)](Result<node::LeaseDescription> lease) mutable {
    if (!lease) return std::move(responder).respond(refusal_for(lease.error()));
    const std::string response = with_empty_header(to_message(id, std::move(*lease)));
    std::move(responder).respond(protobuf(wrap_lease_message(response)));
  };
  questions_->describe(id, asked->keys ? Keys::kInclude : Keys::kLeaveOut, std::move(done));
}

}  // namespace etcd::api
