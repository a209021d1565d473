#include "api/pages/http_health.h"

#include <algorithm>
#include <utility>

#include "api/errors.h"
#include "api/fence.h"
#include "api/messages.h"
#include "base/go_text.h"
#include "base/url.h"

namespace etcd::api {

namespace {

std::set<std::string> query_set(const rpc::HttpRequest& request, std::string_view name) {
  std::set<std::string> values;
  for (std::string& value : request.query_values(name)) {
    if (!value.empty()) values.insert(std::move(value));
  }
  return values;
}

std::string health_json(bool ok, const std::string& reason) {
  std::string json = ok ? R"({"health":"true","reason":)" : R"({"health":"false","reason":)";
  base::append_json_string(json, reason);
  return json + "}";
}

}  // namespace

HttpHealth::HttpHealth(Context& context) : context_(context) {
  const std::vector<NamedCheck> live = {{"serializable_read", Check::kSerializableRead}};
  const std::vector<NamedCheck> ready = {{"data_corruption", Check::kCorruption},
                                         {"serializable_read", Check::kSerializableRead},
                                         {"linearizable_read", Check::kLinearizableRead},
                                         {"non_learner", Check::kNonLearner}};
  const auto add = [this](const std::string& type, const std::vector<NamedCheck>& checks) {
    pages_.push_back({"/" + type, type, checks, true});
    for (const NamedCheck& check : checks) pages_.push_back({"/" + type + "/" + check.name, type, {check}, false});
  };
  add("livez", live);
  add("readyz", ready);
}

bool HttpHealth::serve(const rpc::HttpRequest& request, HttpAnswer& answer) {
  const bool is_health = request.path == "/health";
  const auto page = std::find_if(pages_.begin(), pages_.end(), [&](const Page& candidate) { return candidate.path == request.path; });
  if (!is_health && page == pages_.end()) return false;
  if (request.method != "GET") {
    context_.logger.warn(is_health ? "/health error" : "Health request error", {{"path", request.path}, {"status-code", 405}});
    answer(rpc::method_not_allowed("GET"));
    return true;
  }
  const auto serializable = request.query_values("serializable");
  Query query{query_set(request, "exclude"), !serializable.empty() && serializable.front() == "true",
              !request.query_values("verbose").empty()};
  context_.lanes.here().tasks.start(is_health
                                        ? health(std::move(query), std::move(answer))
                                        : run_checks(*page, std::move(query), std::move(answer)));
  return true;
}

rpc::Task<std::string> HttpHealth::health_reason(const Query& query) {
  if (std::string alarm = alarm_reason(query.excluded); !alarm.empty()) co_return alarm;
  if (context_.node.integrity().is_fenced()) co_return "STATE DIFFERS";
  if (query.is_serializable) co_return "";
  if (context_.node.status().leader == MemberId()) {
    context_.logger.warn("serving /health false; no leader");
    co_return "RAFT NO LEADER";
  }
  const std::string fault = co_await fault_of(Check::kLinearizableRead);
  if (fault.empty()) co_return "";
  context_.logger.warn("serving /health false; Range fails", {{"error", fault}});
  co_return "RANGE ERROR:" + fault;
}

std::string HttpHealth::alarm_reason(const std::set<std::string>& excluded) const {
  const auto cluster = context_.node.cluster();
  for (const cluster::Alarm& alarm : cluster->alarms) {
    if (excluded.count(name_of(alarm.type)) != 0) continue;
    context_.logger.warn("serving /health false due to an alarm", {{"alarm", describe(alarm)}});
    const bool is_known = alarm.type == cluster::AlarmType::kNoSpace || alarm.type == cluster::AlarmType::kCorrupt;
    return is_known ? "ALARM " + name_of(alarm.type) : "ALARM UNKNOWN";
  }
  return "";
}

rpc::Task<> HttpHealth::health(Query query, HttpAnswer answer) {
  const std::string reason = co_await health_reason(query);
  const std::string json = health_json(reason.empty(), reason);
  if (reason.empty()) {
    context_.metrics.health_success.add();
    context_.logger.debug("/health OK", {{"status-code", 200}});
    co_return answer({.status = 200, .headers = {{"Content-Type", "text/plain; charset=utf-8"}}, .body = base::Rope(json)});
  }
  context_.metrics.health_failures.add();
  context_.logger.warn("/health error", {{"output", json}, {"status-code", 503}});
  answer(rpc::plain_error(503, json));
}

rpc::Task<> HttpHealth::run_checks(const Page& page, Query query, HttpAnswer answer) {
  if (!page.may_exclude) query.excluded.clear();
  std::string report;
  bool has_failed = false;
  for (const NamedCheck& check : page.checks) {
    if (query.excluded.erase(check.name) > 0) continue;
    const std::string fault = co_await fault_of(check.check);
    context_.metrics.note_check(page.type, check.name, fault.empty());
    has_failed = has_failed || !fault.empty();
    report += fault.empty() ? "[+]" + check.name + " ok\n" : "[-]" + check.name + " failed: " + fault + "\n";
  }
  if (!query.excluded.empty()) {
    std::vector<std::string> quoted;
    for (const std::string& name : query.excluded) quoted.push_back(base::go_quote(name));
    context_.logger.warn("some health checks cannot be excluded", {{"missing-health-checks", base::join(quoted, ",")}});
  }
  if (has_failed) {
    context_.logger.error("Health check error", {{"path", page.path}, {"reason", report}, {"status-code", 503}});
    co_return answer(rpc::plain_error(503, report));
  }
  context_.logger.debug("Health check OK", {{"path", page.path}, {"reason", report}, {"status-code", 200}});
  answer({.status = 200,
          .headers = {{"Content-Type", "text/plain; charset=utf-8"}, {"X-Content-Type-Options", "nosniff"}},
          .body = base::Rope((query.is_verbose ? report : "") + "ok\n")});
}

// A serializable read has nothing to wait for, so an answer from this thread is its proof. Scripts
// compare the list of checks, so a stall has no check of its own.
rpc::Task<std::string> HttpHealth::fault_of(Check check) {
  node::Node& node = context_.node;
  if (check == Check::kCorruption) {
    if (const Status open = check_not_fenced(node); !open) co_return text_of(open.error());
    if (std::ranges::count(node.cluster()->alarms, cluster::AlarmType::kCorrupt, &cluster::Alarm::type) > 0)
      co_return "alarm activated: CORRUPT";
  } else if (check == Check::kLinearizableRead) {
    const node::Stall stall = node.status().stall;
    if (stall != node::Stall::kNone) co_return std::string(node::reason_of(stall));
    const Status barrier = co_await context_.lanes.here().read_barrier(node::Requester::kMember);
    if (!barrier) co_return text_of(barrier.error());
  } else if (check == Check::kNonLearner) {
    if (node.status().is_learner && !context_.options.is_replica) co_return "not supported for learner";
  }
  co_return "";
}

}  // namespace etcd::api
