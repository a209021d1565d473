#include "member/member_console.h"

#include <chrono>
#include <utility>

#include "base/check.h"

namespace etcd::member {

namespace {

constexpr std::chrono::nanoseconds kConsoleCallTimeout = std::chrono::seconds(10);

console::Access console_access(const Config& config) {
  console::Access access{.is_local_only = config.extensions.console != "on",
                         .host_names = config.security.host_whitelist};
  for (const Url& url : config.cluster.advertise_client_urls) {
    if (const auto place = base::split_host_port(url.host)) access.host_names.insert(place->host);
  }
  return access;
}

struct ConsoleCall {
  base::Rope response;
  std::unique_ptr<rpc::LocalCall> call;
};

}  // namespace

MemberConsole::MemberConsole(const Config& config, api::Api& api)
    : api_(api),
      has_gateway_(config.member.enable_grpc_gateway),
      console_(console_access(config), *this) {}

rpc::HttpHandler MemberConsole::before(rpc::HttpHandler pages) const {
  return [this, pages = std::move(pages)](rpc::HttpRequest request, rpc::HttpResponder responder) {
    if (!console::Console::serves(request.path))
      return pages(std::move(request), std::move(responder));
    if (has_gateway_) return console_.serve(request, std::move(responder));
    std::move(responder).respond(rpc::plain_error(
        403,
        "With --enable-grpc-gateway=false, the member serves no console. Run `etcdctl console` "
        "instead."));
  };
}

console::Host::Work MemberConsole::call(std::string_view method, const rpc::HttpRequest& request,
                                        const rpc::LocalClient& local, OnResponse done) {
  const rpc::Method* const found = local.find(method);
  CHECK(found != nullptr);
  rpc::LocalCallHead head{.peer = request.peer,
                          .deadline_ns = local.now_ns() + kConsoleCallTimeout.count()};
  const std::string token = request.header("authorization");
  if (!token.empty()) head.metadata.add("token", token);
  auto work = std::make_shared<ConsoleCall>();
  base::Rope& response = work->response;
  rpc::LocalCallEvents events;
  events.on_message = [&response](base::Rope message) { response = std::move(message); };
  events.on_end = [&response, done = std::move(done)](const rpc::GrpcStatus& status) mutable {
    done(status, std::move(response));
  };
  work->call = local.make(*found, std::move(head), std::move(events));
  work->call->start(request.body);
  return work;
}

console::Host::Work MemberConsole::read_page(const console::Page& page,
                                             const rpc::HttpRequest& request, OnPage done) {
  rpc::HttpRequest for_page = request;
  for_page.path = page.path;
  for_page.query = page.query;
  api_.read_page(for_page, std::move(done));
  return nullptr;
}

}  // namespace etcd::member
