#include "member/member_console.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include "api/auth/secret_bytes.h"
#include "base/check.h"
#include "console/self_examination.h"

namespace etcd::member {

namespace {

constexpr std::chrono::nanoseconds kConsoleCallTimeout = std::chrono::seconds(10);
constexpr std::size_t kLoginHandleLetters = 32;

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

struct ConsoleStream : console::Host::Stream {
  void send(std::string message) override {
    if (call->wants_message()) call->send(base::SharedBytes(std::move(message)));
  }
  void send_first() {
    if (first && call->wants_message()) call->send(*std::exchange(first, std::nullopt));
  }

  std::optional<base::SharedBytes> first;
  std::unique_ptr<rpc::LocalCall> call;
};

}  // namespace

MemberConsole::MemberConsole(const Config& config, api::Api& api, std::vector<rpc::Loop*> loops)
    : api_(api),
      loops_(std::move(loops)),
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

rpc::Loop& MemberConsole::loop() const {
  const auto own = std::ranges::find_if(loops_, &rpc::Loop::runs_here);
  CHECK(own != loops_.end());
  return **own;
}

std::unique_ptr<rpc::LocalCall> MemberConsole::make_call(std::string_view method,
                                                         const rpc::HttpRequest& request,
                                                         const rpc::LocalClient& local,
                                                         rpc::LocalCallEvents events) const {
  const rpc::Method* const found = local.find(method);
  CHECK(found != nullptr);
  rpc::LocalCallHead head{.peer = request.peer,
                          .deadline_ns = local.now_ns() + kConsoleCallTimeout.count()};
  const std::string token = logins_.token_of(request.header("authorization"));
  if (!token.empty()) head.metadata.add("token", token);
  return local.make(*found, std::move(head), std::move(events));
}

console::Host::Work MemberConsole::call(std::string_view method, const rpc::HttpRequest& request,
                                        const rpc::LocalClient& local, OnResponse done) {
  auto work = std::make_shared<ConsoleCall>();
  base::Rope& response = work->response;
  rpc::LocalCallEvents events;
  events.on_message = [this, method, &response](base::Rope message) {
    response = std::move(message);
    if (!method.ends_with("/Authenticate")) return;
    response = base::Rope(
        logins_.hide_token(response.flatten(), api::secret_letters(kLoginHandleLetters)));
  };
  events.on_end = [&response, done = std::move(done)](const rpc::GrpcStatus& status) mutable {
    done(status, std::move(response));
  };
  work->call = make_call(method, request, local, std::move(events));
  work->call->start(request.body);
  return work;
}

std::unique_ptr<console::Host::Stream> MemberConsole::watch(const rpc::HttpRequest& request,
                                                            const rpc::LocalClient& local,
                                                            StreamEvents events) {
  auto stream = std::make_unique<ConsoleStream>();
  auto on_message = [take = std::move(events.on_message)](const base::Rope& message) mutable {
    take(message.flatten());
  };
  stream->first = request.body;
  stream->call = make_call(console::kWatchMethod, request, local,
                           {.on_wanted = [own = stream.get()] { own->send_first(); },
                            .on_message = std::move(on_message),
                            .on_end = std::move(events.on_end)});
  stream->call->start();
  stream->send_first();
  return stream;
}

console::Host::Work MemberConsole::read_page(const console::Page& page,
                                             const rpc::HttpRequest& request, OnPage done) {
  rpc::HttpRequest for_page = request;
  for_page.path = page.path;
  for_page.query = page.query;
  for_page.headers.clear();
  for (std::size_t i = 0; i < request.headers.size(); ++i) {
    const auto [name, value] = request.headers.at(i);
    for_page.headers.add(
        name, name == "authorization" ? logins_.token_of(std::string(value)) : std::string(value));
  }
  api_.read_page(for_page, std::move(done));
  return nullptr;
}

console::Host::Work MemberConsole::examine(const rpc::HttpRequest& request,
                                           const rpc::LocalClient& local, OnPage done) {
  return console::examine_self(*this, request, local, std::move(done));
}

void MemberConsole::log_out(const rpc::HttpRequest& request) {
  logins_.forget(request.header("authorization"));
}

}  // namespace etcd::member
