#include "api/space_page.h"

#include <string>

#include "mvcc/space_report.h"

namespace etcd::api {

namespace {

std::string parameter(const rpc::HttpRequest& request, std::string_view name) {
  const auto values = request.query_values(name);
  return values.empty() ? std::string() : values.front();
}

}  // namespace

rpc::HttpResponse space_page(const Context& context, const rpc::HttpRequest& request) {
  const std::string prefix = parameter(request, "prefix");
  const std::string format = parameter(request, "format");
  if (!format.empty() && format != "json" && format != "text") {
    return rpc::plain_error(400, "format is not json or text");
  }
  const mvcc::KeyGroups found = mvcc::groups_below(context.node.view()->index(), prefix);
  const bool is_json = format == "json";
  std::string body = is_json ? mvcc::space_json(found, prefix) : mvcc::space_text(found);
  return {.status = 200,
          .headers = {{"Content-Type", is_json ? "application/json" : "text/plain; charset=utf-8"}},
          .body = base::Rope(std::move(body))};
}

}  // namespace etcd::api
