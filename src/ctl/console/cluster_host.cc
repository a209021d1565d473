#include "ctl/console/cluster_host.h"

#include <utility>

#include "base/go_text.h"
#include "base/log.h"
#include "base/url.h"
#include "client/core.h"
#include "cluster/member.h"
#include "ctl/doctor/collector.h"
#include "ctl/doctor/report.h"
#include "ctl/http_page.h"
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

}  // namespace

struct ClusterHost::PageRead : std::enable_shared_from_this<PageRead> {
  std::string endpoint;
  std::string target;
  OnPage done;
  bool has_logged_in = false;
  Page page;
  std::unique_ptr<PageCall> call;
};

// Each new sampler logs in at every member, so it is replaced only if the members have changed.
cli::Outcome ClusterHost::find_members() {
  if (sampler_) samples_ = sampler_->sample(kSampleTimeout);
  TRY_ASSIGN(client::Client* const any, any_client());
  const auto list = any->call(client::MemberListRequest{});
  if (!list) return cli::failed(cli::kExitError, with_login_hint(list.error().text()));
  std::string members = ids_and_urls(list->members);
  if (sampler_ && members == sampled_members_) return {};
  TRY_ASSIGN(MemberSampler sampler, MemberSampler::open(session_, list->members));
  samples_ = sampler_.emplace(std::move(sampler)).sample(kSampleTimeout);
  sampled_members_ = std::move(members);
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

Answer<std::string> ClusterHost::endpoint_of(const std::string& member) const {
  for (const MemberSample& sample : samples_) {
    if (cluster::to_hex(sample.id) != member) continue;
    if (sample.status) return sample.endpoint;
    return cli::failed(cli::kExitError, sample.error.empty() ? "no answer" : sample.error);
  }
  return cli::failed(cli::kExitError, "the member has not been found yet");
}

Answer<client::Client*> ClusterHost::client_of(const std::string& member) {
  if (member.empty()) return any_client();
  TRY_ASSIGN(const std::string endpoint, endpoint_of(member));
  return client_at(endpoint);
}

// The console outlives the user's endpoint. It prefers a member that has a leader, because the keys
// of the others may be old.
Answer<client::Client*> ClusterHost::any_client() {
  const MemberSample* best = nullptr;
  for (const MemberSample& sample : samples_) {
    if (!sample.status || sample.status->isLearner) continue;
    if (best == nullptr || (best->status->leader == 0 && sample.status->leader != 0))
      best = &sample;
  }
  // The first find_members() creates the session's client, so only that call blocks here.
  return best != nullptr ? client_at(best->endpoint) : session_.client();
}

Answer<client::Client*> ClusterHost::client_at(const std::string& endpoint) {
  std::unique_ptr<client::Client>& known = clients_[endpoint];
  if (!known) {
    TRY_ASSIGN(known, session_.open_client({endpoint}, [](client::Options& options) {
      options.connect_timeout = {};
      options.patience = std::chrono::nanoseconds::max();
    }));
  }
  return known.get();
}

console::Host::Work ClusterHost::call(std::string_view method, const rpc::HttpRequest& request,
                                      const rpc::LocalClient& local, OnResponse done) {
  refresh_members_soon();
  const auto target = client_of(member_in(request));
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
  auto endpoint = endpoint_of(member_in(request));
  if (!endpoint) {
    done(rpc::plain_error(kBadGateway, endpoint.error().text));
    return nullptr;
  }
  auto read = std::make_shared<PageRead>();
  read->endpoint = std::move(*endpoint);
  read->target = page.target();
  read->done = std::move(done);
  download(*read);
  return read;
}

void ClusterHost::download(PageRead& read) {
  auto events =
      rpc::fetch(read.page, kMaxPageBytes, [this, &read](const Status& end) { finish(read, end); });
  auto started =
      start_page(session_, read.endpoint, read.target,
                 {tokens_[read.endpoint], session_.options().command_timeout}, std::move(events));
  if (!started) return finish(read, fail(started.error()));
  read.call = std::move(*started);
}

void ClusterHost::finish(PageRead& read, const Status& end) {
  const auto alive = read.shared_from_this();
  if (!end) return read.done(rpc::plain_error(kBadGateway, end.error().detail));
  // The token of --user is missing or stale, unless the member has recognized the user.
  const bool is_known = !tokens_[read.endpoint].empty() &&
                        base::trimmed(read.page.body) == "etcdserver: permission denied";
  if (read.page.status == 403 && !is_known && !session_.options().user.empty() &&
      !std::exchange(read.has_logged_in, true))
    return log_in_for(alive);
  read.done({.status = read.page.status, .body = base::Rope(std::move(read.page.body))});
}

void ClusterHost::log_in_for(const std::shared_ptr<PageRead>& read) {
  jobs_.emplace_back([this, weak = std::weak_ptr(read), stale = tokens_[read->endpoint]] {
    const auto waiting = weak.lock();
    if (!waiting) return;
    if (tokens_[waiting->endpoint] == stale) {
      auto token = token_for(session_, waiting->endpoint);
      if (!token) return waiting->done(rpc::plain_error(kBadGateway, token.error().text));
      tokens_[waiting->endpoint] = std::move(*token);
    }
    download(*waiting);
  });
}

void ClusterHost::examine(OnPage done) {
  if (waiting_for_doctor_.empty()) jobs_.emplace_back([this] { run_doctor(); });
  waiting_for_doctor_.push_back(std::move(done));
}

void ClusterHost::run_doctor() {
  doctor::CollectOptions options;
  for (const MemberSample& sample : samples_) {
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
