#include "ctl/console/cluster_host.h"

#include <memory>
#include <optional>
#include <utility>

#include "base/go_text.h"
#include "base/log.h"
#include "base/url.h"
#include "client/core.h"
#include "cluster/member.h"
#include "ctl/doctor/collector.h"
#include "ctl/doctor/report.h"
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

console::Host::Work ClusterHost::call(std::string_view method, const rpc::HttpRequest& request,
                                      const rpc::LocalClient& local, OnResponse done) {
  refresh_members_soon();
  // The first find_members() has logged in at the user's endpoints, so this does not block.
  const std::string member = member_in(request);
  const auto target = member.empty() ? cluster_.any_client() : client_of(member);
  if (!target) {
    done({rpc::GrpcCode::kUnavailable, target.error().text}, {});
    return nullptr;
  }
  const auto response = std::make_shared<base::Rope>();
  client::Exchange::Events events;
  events.on_message = [response](base::SharedBytes bytes) { response->append(std::move(bytes)); };
  events.on_end = [response, done = std::move(done)](std::optional<client::Error> error) mutable {
    if (!error) return done({}, std::move(*response));
    done({static_cast<rpc::GrpcCode>(error->code), error->text()}, {});
  };
  const std::int64_t timeout_ns = session_.options().command_timeout.count();
  return (*target)->core().start({.method = {.path = method, .is_repeatable = true},
                                  .message = std::string(request.body.view()),
                                  .until_ns = timeout_ns > 0 ? local.now_ns() + timeout_ns : 0},
                                 std::move(events));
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
  read->call.emplace(**target,
                     reach::PageRequest{page.target(), session_.options().command_timeout},
                     rpc::fetch(read->page, reach::kMaxPageBytes, std::move(on_end)));
  return read;
}

void ClusterHost::examine(OnPage done) {
  if (waiting_for_doctor_.empty()) jobs_.emplace_back([this] { run_doctor(); });
  waiting_for_doctor_.push_back(std::move(done));
}

void ClusterHost::run_doctor() {
  doctor::CollectOptions options;
  for (const reach::MemberSample& sample : cluster_.samples()) {
    if (sample.status) options.spare_endpoints.push_back(sample.endpoint);
  }
  const auto facts = doctor::collect(session_, options);
  for (OnPage& done : std::exchange(waiting_for_doctor_, {})) {
    if (facts) {
      done({.body = base::Rope(doctor::report_json(*facts, doctor::diagnose(*facts)))});
    } else {
      done(rpc::plain_error(kBadGateway, facts.error().text));
    }
  }
}

}  // namespace etcd::ctl
