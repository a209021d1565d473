#include "ctl/console/cluster_host.h"

#include <memory>
#include <optional>
#include <utility>

#include "base/go_text.h"
#include "base/log.h"
#include "base/url.h"
#include "cluster/member.h"
#include "ctl/doctor/collector.h"
#include "doctor/report.h"
#include "reach/pages.h"
#include "tls/common_name.h"

namespace etcd::ctl {

namespace {

constexpr std::chrono::seconds kRefreshInterval(4);
constexpr std::chrono::seconds kSampleTimeout(2);
constexpr int kBadGateway = 502;

std::string member_in(const rpc::HttpRequest& request) {
  const std::vector<std::string> values = request.query_values("member");
  return values.empty() ? std::string() : values.front();
}

std::string ids_and_urls(const std::vector<client::Member>& members) {
  std::string text;
  for (const client::Member& member : members)
    text += cluster::to_hex(member.ID) + "=" + base::join(member.clientURLs, ",") + " ";
  return text;
}

struct ConsolePageRead {
  reach::Page page;
  std::optional<reach::PageCall> call;
};

struct ConsoleWatch : console::Host::Stream {
  void send(std::string message) override { exchange->send(message); }

  std::shared_ptr<client::Exchange> exchange;
};

// A member answers these at once, unless it is paused or cannot be reached.
bool is_poll(std::string_view method) {
  return method == client::StatusRequest::kMethod.path ||
         method == client::MemberListRequest::kMethod.path;
}

}  // namespace

// The samples come first, because they tell which member can still give the list.
cli::Outcome ClusterHost::find_members() {
  const std::string known = ids_and_urls(cluster_.members());
  if (!known.empty()) cluster_.sample(kSampleTimeout);
  TRY(cluster_.list_members());
  if (ids_and_urls(cluster_.members()) != known) cluster_.sample(kSampleTimeout);
  return {};
}

// Only the browser's calls cause a refresh, so a console without visitors sends nothing.
void ClusterHost::refresh_members_soon() {
  if (std::chrono::steady_clock::now() < next_refresh_) return;
  next_refresh_ = std::chrono::steady_clock::time_point::max();
  jobs_.emplace_back([this] {
    (void)find_members();  // The browser's own MemberList meets the same error, and shows it.
    next_refresh_ = std::chrono::steady_clock::now() + kRefreshInterval;
  });
}

void ClusterHost::run_next_job() {
  if (!session_.loop().run_until([this] { return !jobs_.empty(); })) return;
  auto job = std::move(jobs_.front());
  jobs_.pop_front();
  job();
}

std::string ClusterHost::describe() const {
  const GlobalOptions& options = session_.options();
  std::string user =
      options.password.empty() ? options.user.substr(0, options.user.find(':')) : options.user;
  if (user.empty() && options.token.empty() && !options.cert.empty())
    user = tls::common_name_in(options.cert).value_or("");
  return R"({"program":"etcdctl","user":)" + base::json_string(user) + "}";
}

Answer<client::Client*> ClusterHost::client_of(const std::string& member) const {
  for (const reach::MemberSample& sample : cluster_.samples()) {
    if (cluster::to_hex(sample.id) != member) continue;
    if (sample.status) return sample.client;
    return cli::failed(cli::kExitError, sample.error);
  }
  return cli::failed(cli::kExitError, "the member has not been found yet");
}

std::shared_ptr<client::Exchange> ClusterHost::start(std::string_view method,
                                                     const rpc::HttpRequest& request,
                                                     StreamEvents events) {
  refresh_members_soon();
  // The first find_members() has logged in at the user's endpoints, so this does not block.
  const std::string member = member_in(request);
  const auto target = member.empty() ? cluster_.any_client() : client_of(member);
  if (!target) {
    events.on_end({rpc::GrpcCode::kUnavailable, target.error().text});
    return nullptr;
  }
  client::Exchange::Events own;
  own.on_message = [take = std::move(events.on_message)](const base::SharedBytes& bytes) mutable {
    take(bytes.view());
  };
  own.on_end = [this, method, at = *target,
                done = std::move(events.on_end)](std::optional<client::Error> error) mutable {
    if (!error) return done({});
    if (is_poll(method) && error->code == client::Code::kDeadlineExceeded)
      cluster_.note_silence(*at, error->text());
    done({static_cast<rpc::GrpcCode>(error->code), error->text()});
  };
  using Kind = client::Exchange::Kind;
  const base::Duration timeout =
      is_poll(method) ? kSampleTimeout : session_.options().command_timeout;
  return (*target)->core().start(
      {.method = {.path = method, .is_repeatable = true},
       .message = std::string(request.body.view()),
       .kind = method == console::kWatchMethod ? Kind::kTwoStreams : Kind::kUnary,
       .until_ns = timeout.count() > 0 ? loop().now_ns() + timeout.count() : 0},
      std::move(own));
}

console::Host::Work ClusterHost::call(std::string_view method, const rpc::HttpRequest& request,
                                      const rpc::LocalClient& /*local*/, OnResponse done) {
  const auto response = std::make_shared<std::string>();
  auto on_end = [response, done = std::move(done)](const rpc::GrpcStatus& status) mutable {
    done(status, base::Rope(std::move(*response)));
  };
  return start(method, request,
               {.on_message = [response](std::string_view message) { *response = message; },
                .on_end = std::move(on_end)});
}

std::unique_ptr<console::Host::Stream> ClusterHost::watch(const rpc::HttpRequest& request,
                                                          const rpc::LocalClient& /*local*/,
                                                          StreamEvents events) {
  auto stream = std::make_unique<ConsoleWatch>();
  stream->exchange = start(console::kWatchMethod, request, std::move(events));
  return stream;
}

console::Host::Work ClusterHost::read_page(const console::Page& page,
                                           const rpc::HttpRequest& request, OnPage done) {
  const auto target = client_of(member_in(request));
  if (!target) {
    done(rpc::plain_error(kBadGateway, target.error().text));
    return nullptr;
  }
  const auto read = std::make_shared<ConsolePageRead>();
  auto on_end = [&got = read->page, done = std::move(done)](const Status& end) mutable {
    if (!end) return done(rpc::plain_error(kBadGateway, end.error().detail));
    done({.status = got.status, .body = base::Rope(std::move(got.body))});
  };
  const base::Duration timeout =
      page.path == "/metrics" ? kSampleTimeout : session_.options().command_timeout;
  read->call.emplace(**target, reach::PageRequest{page.target(), timeout},
                     rpc::fetch(read->page, reach::kMaxPageBytes, std::move(on_end)));
  return read;
}

console::Host::Work ClusterHost::examine(const rpc::HttpRequest& /*request*/,
                                         const rpc::LocalClient& /*local*/, OnPage done) {
  if (waiting_for_doctor_.empty()) jobs_.emplace_back([this] { run_doctor(); });
  waiting_for_doctor_.push_back(std::move(done));
  return nullptr;
}

// A request that arrives meanwhile waits for the next run, so no report is older than its request.
void ClusterHost::run_doctor() {
  std::vector<OnPage> waiting = std::exchange(waiting_for_doctor_, {});
  doctor::CollectOptions options{.interval = console::kExaminationInterval,
                                 .timeout = kSampleTimeout};
  for (const reach::MemberSample& sample : cluster_.samples()) {
    if (sample.status) options.spare_endpoints.push_back(sample.endpoint);
  }
  const auto facts = doctor::collect(session_, options);
  for (OnPage& done : waiting) {
    if (facts) {
      done({.body = base::Rope(doctor::report_json(*facts, doctor::diagnose(*facts)))});
    } else {
      done(rpc::plain_error(kBadGateway, facts.error().text));
    }
  }
}

}  // namespace etcd::ctl
