#include "server/pprof/pages.h"

#include <algorithm>
#include <atomic>
#include <chrono>
#include <string>
#include <utility>

#include "base/url.h"
#include "base/whole_number.h"
#include "rpc/gzip.h"
#include "server/pprof/cpu_profiler.h"
#include "server/pprof/heap_profiler.h"

namespace etcd::server::pprof {

namespace {

constexpr std::chrono::seconds kDefaultProfileTime{30};
constexpr std::chrono::seconds kMaxProfileTime{3600};

constexpr std::string_view kIndexPage = R"(<html>
<head><title>/debug/pprof/</title></head>
<body>
<p>Read these profiles with <code>go tool pprof URL</code>.</p>
<ul>
<li><a href="profile">profile</a>: CPU time, for 30 seconds or as long as <code>?seconds=</code> says
<li><a href="heap">heap</a>: the memory that is in use, without the mapped database
<li><a href="cmdline">cmdline</a>: the command line
</ul>
</body>
</html>
)";

rpc::HttpResponse typed_response(const char* type, std::string body) {
  return {.headers = {{"Content-Type", type}, {"X-Content-Type-Options", "nosniff"}},
          .body = base::Rope(std::move(body))};
}

// `go tool pprof` prints the text of an error only if the response has this header.
rpc::HttpResponse pprof_error(int status, std::string_view text) {
  rpc::HttpResponse response = rpc::plain_error(status, text);
  response.headers.emplace_back("X-Go-Pprof", "1");
  return response;
}

rpc::HttpResponse profile_response(Profile profile, const Symbols& symbols, base::Clock& clock) {
  profile.wall_ns = clock.wall_ns() - profile.duration.count();
  return typed_response("application/octet-stream", rpc::gzip(encode(profile, symbols)));
}

rpc::HttpResponse cpu_response(Profile profile, base::Clock& clock) {
  const Result<Symbols> symbols = Symbols::of_this_process();
  if (!symbols) return pprof_error(500, symbols.error().detail);
  return profile_response(std::move(profile), *symbols, clock);
}

// The symbols are read afterwards, so that their memory is not in the profile.
rpc::HttpResponse heap_response(base::Clock& clock) {
  Result<Profile> profile = heap_profile();
  if (!profile) return pprof_error(500, profile.error().detail);
  const Result<Symbols> symbols = Symbols::of_this_process();
  if (!symbols) return pprof_error(500, symbols.error().detail);
  drop_allocator_frames(*profile, *symbols);
  return profile_response(std::move(*profile), *symbols, clock);
}

// An invalid value means the default, as in Go.
std::chrono::seconds requested_time(const rpc::HttpRequest& request) {
  const std::vector<std::string> values = request.query_values("seconds");
  const auto seconds = values.empty() ? std::nullopt : base::whole_number<std::int64_t>(values[0]);
  return seconds.value_or(0) > 0 ? std::chrono::seconds(*seconds) : kDefaultProfileTime;
}

}  // namespace

struct Pages::CpuRequest {
  rpc::HttpResponder responder;
  std::int64_t until_ns;
  std::shared_ptr<std::atomic<bool>> has_client_left;
  std::unique_ptr<CpuProfiler> profiler = {};
};

Pages::Pages(const std::vector<std::string>& command_line, base::Clock& clock, base::Logger& logger)
    : command_line_(base::join(command_line, {"\0", 1})), clock_(clock), thread_("pprof", clock) {
  logger.info("pprof is enabled", {{"path", "/debug/pprof"}});
  if (const Status started = start_heap_sampling(); !started)
    logger.warn("heap profiles are not available", {base::LogField(started.error())});
}

Pages::~Pages() {
  stop();
}

void Pages::stop() {
  thread_.stop();
  if (cpu_) finish_cpu_profile();
}

void Pages::serve(const rpc::HttpRequest& request, rpc::HttpResponder responder) {
  if (request.path == "/debug/pprof")
    return std::move(responder).respond(
        {.status = 301, .headers = {{"Location", "/debug/pprof/"}}});
  if (request.path == "/debug/pprof/")
    return std::move(responder).respond(
        typed_response("text/html; charset=utf-8", std::string(kIndexPage)));
  if (request.path == "/debug/pprof/cmdline")
    return std::move(responder).respond(typed_response("text/plain; charset=utf-8", command_line_));
  if (request.path == "/debug/pprof/heap") {
    return thread_.loop().post([this, responder = std::move(responder)]() mutable {
      if (!responder.is_cancelled()) std::move(responder).respond(heap_response(clock_));
    });
  }
  if (request.path != "/debug/pprof/profile")
    return std::move(responder).respond(pprof_error(404, "Unknown profile"));
  const std::chrono::seconds time = requested_time(request);
  if (time > kMaxProfileTime)
    return std::move(responder).respond(
        pprof_error(400, "a profile can take at most 3600 seconds"));
  const auto has_left = std::make_shared<std::atomic<bool>>(false);
  const auto note_leaving = [has_left] { *has_left = true; };
  rpc::StreamEvents events;
  events.on_half_close = note_leaving;
  events.on_cancel = note_leaving;
  responder.set_events(std::move(events));
  const std::int64_t until_ns = clock_.monotonic_ns() + std::chrono::nanoseconds(time).count();
  auto cpu = std::make_unique<CpuRequest>(CpuRequest{std::move(responder), until_ns, has_left});
  thread_.loop().post(
      [this, cpu = std::move(cpu)]() mutable { begin_cpu_profile(std::move(cpu)); });
}

void Pages::begin_cpu_profile(std::unique_ptr<CpuRequest> request) {
  if (cpu_ && *cpu_->has_client_left) finish_cpu_profile();
  auto profiler = CpuProfiler::start();
  if (!profiler) {
    return std::move(request->responder)
        .respond(pprof_error(500, "Could not enable CPU profiling: " + profiler.error().detail));
  }
  cpu_ = std::move(request);
  cpu_->profiler = std::move(*profiler);
  continue_cpu_profile();
}

void Pages::continue_cpu_profile() {
  const std::int64_t now_ns = clock_.monotonic_ns();
  if (now_ns >= cpu_->until_ns || *cpu_->has_client_left) return finish_cpu_profile();
  cpu_->profiler->collect();
  const std::chrono::nanoseconds interval = CpuProfiler::kCollectInterval;
  thread_.loop().timers().start(timer_, std::min(cpu_->until_ns, now_ns + interval.count()));
}

void Pages::finish_cpu_profile() {
  timer_.cancel();
  const std::unique_ptr<CpuRequest> request = std::move(cpu_);
  Profile profile = request->profiler->profile();
  request->profiler.reset();
  std::move(request->responder).respond(cpu_response(std::move(profile), clock_));
}

}  // namespace etcd::server::pprof
