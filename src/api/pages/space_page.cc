#include "api/pages/space_page.h"

#include <string>

#include "api/quota/report.h"
#include "apply/space_quota.h"
#include "base/escaped_text.h"
#include "mvcc/space_report.h"

namespace etcd::api {

namespace {

std::string parameter(const rpc::HttpRequest& request, std::string_view name) {
  const auto values = request.query_values(name);
  return values.empty() ? std::string() : values.front();
}

// The search for Kubernetes is made only when the doctor needs it.
void write_prefix_to_limit(base::JsonWriter& json, const node::DbStatus& db,
                           const mvcc::KeyGroups& found, const mvcc::ReadView& view) {
  const apply::SpaceQuota quota{.bytes = db.quota};
  if (quota.level({.total = db.size, .in_use = db.in_use}) == 0 || found.groups.empty()) return;
  const std::string& largest = found.groups.front().prefix;
  if (largest != base::escaped_text(largest) || covers_kubernetes(view.index(), largest)) return;
  json.key("prefix_to_limit").begin_object().field("prefix", largest);
  json.field("used_bytes", QuotaUse::below(largest, view).bytes).end_object();
}

std::string quotas_json(const PrefixQuotas::State& state, const std::string& prefix) {
  base::JsonWriter json;
  json.begin_object().field("used_bytes", QuotaUse::below(prefix, *state.view).bytes);
  json.field("covers_kubernetes", covers_kubernetes(state.view->index(), prefix));
  write_quotas(json, state, prefix);
  return json.end_object().take() + '\n';
}

std::string space_body(const Context& context, const std::string& prefix,
                       const std::string& format) {
  const PrefixQuotas::State state = context.quotas.now();
  if (format == "quotas") return quotas_json(state, prefix);
  const mvcc::KeyGroups found = mvcc::groups_below(state.view->index(), prefix);
  if (format != "json") return mvcc::space_text(found) + quotas_text(state, prefix);
  return mvcc::space_json(found, prefix, [&](base::JsonWriter& json) {
    write_quotas(json, state, prefix);
    if (prefix.empty()) write_prefix_to_limit(json, context.node.db_status(), found, *state.view);
  });
}

}  // namespace

rpc::HttpResponse space_page(const Context& context, const rpc::HttpRequest& request) {
  const std::string format = parameter(request, "format");
  const bool is_json = format == "json" || format == "quotas";
  if (!is_json && !format.empty() && format != "text")
    return rpc::plain_error(400, "format is not json or text");
  std::string body = space_body(context, parameter(request, "prefix"), format);
  return {.status = 200,
          .headers = {{"Content-Type", is_json ? "application/json" : "text/plain; charset=utf-8"}},
          .body = base::Rope(std::move(body))};
}

}  // namespace etcd::api
