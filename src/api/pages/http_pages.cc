#include "api/pages/http_pages.h"

#include <sys/resource.h>

#include <utility>

#include "api/messages.h"
#include "api/pages/clients_page.h"
#include "api/pages/debug_page.h"
#include "api/pages/http_encoding.h"
#include "api/pages/http_path.h"
#include "api/pages/requests_page.h"
#include "api/pages/space_page.h"
#include "base/go_text.h"
#include "cluster/version.h"
#include "rpc/gzip.h"

namespace etcd::api {

namespace {

std::uint64_t descriptor_limit() {
  rlimit limit{};
  return getrlimit(RLIMIT_NOFILE, &limit) == 0 ? limit.rlim_cur : 0;
}

// Go prints raft's status as one JSON object; members of other kinds read it.
std::string raft_status_json(const node::NodeStatus& status) {
  const auto hex = [](MemberId id) { return base::json_string(cluster::to_hex(id)); };
  const char* state = status.leader == status.member_id ? "StateLeader" : "StateFollower";
  return "{\"id\":" + hex(status.member_id) + ",\"term\":" + std::to_string(status.term.value) +
         ",\"commit\":" + std::to_string(status.committed.value) + ",\"applied\":" + std::to_string(status.applied.value) +
         ",\"lead\":" + hex(status.leader) + ",\"raftState\":" + base::json_string(state) + "}";
}

// Who shows a certificate where it counts as a user elsewhere would be surprised to be nobody.
bool shows_certificate_to_gateway(Context& context, const rpc::HttpRequest& request) {
  if (!context.options.client_cert_auth || !context.options.json_gateway || !request.path.starts_with("/v3/")) return false;
  return request.peer != nullptr && !request.peer->verified_common_name.value_or("").empty() && context.node.auth_view()->enabled();
}

gateway::RunElsewhere on_read_threads(Context& context) {
  if (!context.options.read_elsewhere) return {};
  return [&context](const rpc::Origin& origin, base::UniqueFunction<void()> job) {
    context.lanes.read_turns().run(origin.account, std::move(job));
  };
}

}  // namespace

HttpPages::HttpPages(Context& context, const Callers& callers, WatchService& watches,
                     Recorder& recorder, std::function<std::string(Names)> metrics_text)
    : context_(context),
      callers_(callers),
      watches_(watches),
      recorder_(recorder),
      metrics_text_(std::move(metrics_text)),
      access_(context.options.host_whitelist, context.options.cors, context.logger),
      health_(context) {
  if (context.options.json_gateway) gateway_.emplace(on_read_threads(context));
}

void HttpPages::serve(Pages pages, rpc::HttpRequest request, rpc::HttpResponder responder) {
  gateway::Gateway::rename(request.path);
  const bool has_cors = pages == Pages::kAll && !is_private_page(request.path);
  rpc::HttpFields extra = has_cors ? access_.cors_fields(request) : rpc::HttpFields();
  std::optional<rpc::HttpResponse> early = answer_early(pages, request);
  if (!early && pages == Pages::kAll && gateway_ && gateway::Gateway::serves(request.path)) {
    return gateway_->serve(std::move(request), std::move(responder), std::move(extra));
  }
  const bool is_pprof = request.path == "/debug/pprof" || request.path.starts_with("/debug/pprof/");
  if (!early && pages == Pages::kAll && is_pprof && context_.options.pprof)
    return context_.options.pprof(std::move(request), std::move(responder));
  if (!early && pages == Pages::kAll && request.path == "/debug/requests")
    return serve_requests_page(context_, callers_, recorder_, std::move(request),
                               std::move(responder));
  HttpAnswer answer = [extra = std::move(extra), responder = std::move(responder)](rpc::HttpResponse response) mutable {
    response.headers.insert(response.headers.begin(), extra.begin(), extra.end());
    std::move(responder).respond(std::move(response));
  };
  if (early) return answer(std::move(*early));
  if (health_.serve(request, answer)) return;
  if (request.path == "/metrics") return answer(metrics(request, names_over_http(pages, request)));
  answer_with_page(pages, request, std::move(answer));
}

// /metrics has CORS headers, as in etcd. So another site's page, which the field Origin reveals,
// must not get names by means of its visitor's certificate.
Names HttpPages::names_over_http(Pages pages, const rpc::HttpRequest& request) const {
  if (pages == Pages::kMetricsAndHealth)
    return context_.options.trusts_metrics_port ? Names::kShown : Names::kHidden;
  return gateway_ && request.header("origin").empty() ? names_for_user(request) : Names::kHidden;
}

Names HttpPages::names_for_user(const rpc::HttpRequest& request) const {
  return check_admin(context_, callers_, request) ? Names::kShown : Names::kHidden;
}

void HttpPages::read(const rpc::HttpRequest& request, HttpAnswer answer) {
  if (is_private_page(request.path)) {
    if (auto refused = refuse_private_page(context_, callers_, request))
      return answer(std::move(*refused));
  }
  if (request.path == "/metrics") return answer(metrics(request, names_for_user(request)));
  if (request.path == "/debug/requests")
    return answer_with_requests(context_, recorder_, request, std::move(answer));
  if (health_.serve(request, answer)) return;
  answer_with_page(Pages::kAll, request, std::move(answer));
}

void HttpPages::answer_with_page(Pages pages, const rpc::HttpRequest& request, HttpAnswer answer) {
  if (pages == Pages::kAll && request.path == "/debug/watches") {
    return watches_.report([answer = std::move(answer)](std::string json) mutable {
      answer(private_json(std::move(json)));
    });
  }
  answer(page(pages, request));
}

// Before any page is asked.
std::optional<rpc::HttpResponse> HttpPages::answer_early(Pages pages, const rpc::HttpRequest& request) const {
  if (pages == Pages::kAll) {
    if (auto refused = access_.answer(request)) return refused;
    if (shows_certificate_to_gateway(context_, request)) {
      return rpc::plain_error(400, "CommonName of client sending a request against gateway will be ignored and not used as expected");
    }
    if (is_private_page(request.path) && !gateway_) return only_over_grpc();
    if (is_private_page(request.path)) return refuse_private_page(context_, callers_, request);
  }
  if (pages == Pages::kAll && gateway_ && request.path == "/v3") return redirect_to(request, "/v3/");
  return redirect_to_clean_path(request);
}

rpc::HttpResponse HttpPages::page(Pages pages, const rpc::HttpRequest& request) {
  if (pages == Pages::kMetricsAndHealth) return rpc::not_found();
  if (request.path == "/version") {
    rpc::HttpResponse response = version_page(context_.node, request);
    response.headers.emplace_back("Server", "etcdpp/" + context_.options.etcdpp_version);
    return response;
  }
  if (request.path == "/debug/vars") return debug_vars(request);
  if (request.path == "/debug/space") return space_page(context_, request);
  if (request.path == "/debug/clients" && server_ != nullptr) {
    return private_json(clients_json(context_, *server_));
  }
  return rpc::not_found();
}

std::optional<rpc::HttpResponse> refuse_large(const rpc::HttpRequest& request) {
  constexpr std::size_t kMaxRequestBytes = 64 * 1024;
  if (request.body.size() <= kMaxRequestBytes) return std::nullopt;
  return rpc::plain_error(413, "request body too large");
}

rpc::HttpResponse version_page(node::Node& node, const rpc::HttpRequest& request) {
  if (request.method != "GET") return rpc::method_not_allowed("GET");
  const std::string cluster = node.cluster()->cluster_version;
  const std::string storage = node.db_status().storage_version;
  const std::string json = "{\"etcdserver\":" + base::json_string(cluster::to_string(cluster::kServerVersion)) +
                           ",\"etcdcluster\":" + base::json_string(cluster.empty() ? "not_decided" : cluster) +
                           ",\"storage\":" + base::json_string(storage.empty() ? "unknown" : storage) + "}";
  return {.status = 200, .headers = {{"Content-Type", "application/json"}}, .body = base::Rope(json)};
}

rpc::HttpResponse HttpPages::metrics(const rpc::HttpRequest& request, Names names) {
  rpc::HttpResponse response{
      .status = 200, .headers = {{"Content-Type", "text/plain; version=0.0.4; charset=utf-8; escaping=underscores"}}};
  std::string text = metrics_text_(names);
  if (prefers_gzip(request)) {
    response.headers.emplace_back("Content-Encoding", "gzip");
    text = rpc::gzip(text);
  }
  response.body = base::Rope(std::move(text));
  return response;
}

rpc::HttpResponse HttpPages::debug_vars(const rpc::HttpRequest& request) {
  if (request.method != "GET") return rpc::method_not_allowed("GET");
  const std::string json = "{\n\"cmdline\": " + base::json_strings(context_.options.command_line) +
                           ",\n\"file_descriptor_limit\": " + std::to_string(descriptor_limit()) +
                           ",\n\"raft.status\": " + raft_status_json(context_.node.status()) + "\n}\n";
  return {.status = 200, .headers = {{"Content-Type", "application/json; charset=utf-8"}}, .body = base::Rope(json)};
}

}  // namespace etcd::api
