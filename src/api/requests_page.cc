#include "api/requests_page.h"

#include <memory>
#include <string>
#include <utility>

#include "api/debug_page.h"
#include "base/time_text.h"
#include "base/whole_number.h"

namespace etcd::api {

namespace {

constexpr std::size_t kMaxRequestsPageBytes = std::size_t{2} << 20;

std::optional<std::string> query_value(const rpc::HttpRequest& request, std::string_view name) {
  std::vector<std::string> values = request.query_values(name);
  return values.empty() ? std::nullopt : std::optional(std::move(values.front()));
}

RecordFilter filter_in(const rpc::HttpRequest& request) {
  const auto prefix = query_value(request, "prefix");
  return {.client = query_value(request, "client"),
          .key = prefix ? prefix : query_value(request, "key"),
          .is_prefix = prefix.has_value()};
}

rpc::HttpFields json_lines_headers() {
  return {{"Content-Type", "application/x-ndjson"},
          {"Cache-Control", "no-store"},
          {"X-Content-Type-Options", "nosniff"}};
}

// The newest records come first, after a line that describes the list.
template <typename Matches>
std::string list_lines(const RecordList& list, std::size_t limit, Matches matches) {
  const RecordList::Contents contents = list.contents();
  std::string lines;
  std::size_t found = 0;
  std::size_t omitted = 0;
  for (auto record = contents.records.rbegin(); record != contents.records.rend(); ++record) {
    if (!matches(**record)) continue;
    const bool fits = ++found <= limit && lines.size() < kMaxRequestsPageBytes;
    fits ? append_json_line(lines, **record) : (void)++omitted;
  }
  return R"({"complete_since":")" + base::utc_time(contents.complete_since_wall_ns) +
         R"(","omitted":)" + std::to_string(omitted) + "}\n" + lines;
}

}  // namespace

bool follows_requests(const rpc::HttpRequest& request) {
  return request.path == "/debug/requests" && query_value(request, "list") == "follow";
}

Followers::Request follower_for(Context& context, const Callers& callers,
                                rpc::HttpRequest request) {
  Followers::Request follower;
  follower.filter = filter_in(request);
  follower.is_still_allowed = [&context, &callers, request = std::move(request)] {
    return !refuse_private_page(context, callers, request);
  };
  return follower;
}

rpc::HttpResponse too_many_followers() {
  return rpc::plain_error(429, "too many followers");
}

void serve_requests_page(Context& context, const Callers& callers, Recorder& recorder,
                         rpc::HttpRequest request, rpc::HttpResponder responder) {
  if (!follows_requests(request))
    return std::move(responder).respond(requests_list_page(recorder, request));
  const auto body = std::make_shared<rpc::HttpBody>();
  Followers::Request follower = follower_for(context, callers, std::move(request));
  follower.write = [body](std::string lines) { return body->write(base::Rope(std::move(lines))); };
  follower.end = [body] { body->end(); };
  auto events = recorder.followers().add(std::move(follower), context.lanes.here().loop());
  if (!events) return std::move(responder).respond(too_many_followers());
  responder.set_events(std::move(*events));
  *body = std::move(responder).begin(200, json_lines_headers());
}

rpc::HttpResponse requests_list_page(Recorder& recorder, const rpc::HttpRequest& request) {
  const std::string list = query_value(request, "list").value_or("slow");
  const auto limit = base::whole_number<std::size_t>(query_value(request, "limit").value_or("100"));
  const RecordFilter filter = filter_in(request);
  if (list != "slow" && list != "deleted")
    return rpc::plain_error(400, "list is not slow, deleted or follow");
  if (!limit) return rpc::plain_error(400, "limit is not a number");
  const bool is_slow = list == "slow";
  std::string lines = list_lines(
      is_slow ? recorder.slow() : recorder.deletions(), *limit, [&](const RequestRecord& record) {
        return is_slow ? filter.matches(record) : filter.matches_deletion(record);
      });
  return {.headers = json_lines_headers(), .body = base::Rope(std::move(lines))};
}

}  // namespace etcd::api
