#include "api/pages/requests_page.h"

#include <algorithm>
#include <chrono>
#include <memory>
#include <string>
#include <utility>

#include "api/pages/debug_page.h"
#include "api/requests/search.h"
#include "base/whole_number.h"

namespace etcd::api {

namespace {

constexpr std::chrono::milliseconds kMaxSearchTime = std::chrono::minutes(1);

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

rpc::HttpResponse response_of(const RequestSearch& search) {
  return {.headers = json_lines_headers(), .body = base::Rope(search.page())};
}

Result<RequestQuery> query_in(const rpc::HttpRequest& request) {
  using enum RequestQuery::List;
  const std::string list = query_value(request, "list").value_or("slow");
  const auto limit = base::whole_number<std::size_t>(query_value(request, "limit").value_or("100"));
  if (list != "slow" && list != "deleted" && list != "changed")
    return fail(Errc::kInvalid, "list is not slow, deleted, changed or follow");
  if (!limit) return fail(Errc::kInvalid, "limit is not a number");
  const RequestQuery::List kind = list == "slow" ? kSlow : list == "deleted" ? kDeleted : kChanged;
  return RequestQuery{kind, filter_in(request), *limit};
}

RecordList::Contents records_for(RequestQuery::List list, const Recorder& recorder) {
  if (list == RequestQuery::List::kChanged) return recorder.changes();
  return (list == RequestQuery::List::kSlow ? recorder.slow() : recorder.deletions()).contents();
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
  if (!follows_requests(request)) {
    return answer_with_requests(
        context, recorder, request,
        [responder = std::move(responder)](rpc::HttpResponse response) mutable {
          std::move(responder).respond(std::move(response));
        });
  }
  const auto body = std::make_shared<rpc::HttpBody>();
  Followers::Request follower = follower_for(context, callers, std::move(request));
  follower.write = [body](std::string lines) { return body->write(base::Rope(std::move(lines))); };
  follower.end = [body] { body->end(); };
  auto events = recorder.followers().add(std::move(follower), context.lanes.here().loop());
  if (!events) return std::move(responder).respond(too_many_followers());
  responder.set_events(std::move(*events));
  *body = std::move(responder).begin(200, json_lines_headers());
}

void answer_with_requests(const Context& context, const Recorder& recorder,
                          const rpc::HttpRequest& request, HttpAnswer answer) {
  const auto query = query_in(request);
  const auto search_ms =
      base::whole_number<std::uint32_t>(query_value(request, "search_ms").value_or("0"));
  if (!query) return answer(rpc::plain_error(400, query.error().detail));
  if (!search_ms) return answer(rpc::plain_error(400, "search_ms is not a number"));
  const auto search = std::make_shared<RequestSearch>(*query, records_for(query->list, recorder));
  if (*search_ms == 0 || query->list == RequestQuery::List::kSlow)
    return answer(response_of(*search));
  const Options& options = context.options;
  if (!options.search_request_log) {
    search->limit_coverage("it has no request log");
    return answer(response_of(*search));
  }
  std::shared_ptr<void> admission = recorder.admit_search();
  if (!admission) return answer(rpc::plain_error(429, "too many searches"));
  if (query->list == RequestQuery::List::kChanged &&
      options.request_log_level == RequestLogLevel::kDeletes)
    search->limit_coverage("its request log has only deletions");
  const std::chrono::nanoseconds time =
      std::min(std::chrono::milliseconds(*search_ms), kMaxSearchTime);
  options.search_request_log(
      *search, context.clock.monotonic_ns() + time.count(),
      [search, admission = std::move(admission), answer = std::move(answer)]() mutable {
        answer(response_of(*search));
      });
}

}  // namespace etcd::api
