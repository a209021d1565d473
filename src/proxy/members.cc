#include "proxy/members.h"

#include <algorithm>
#include <array>

#include "client/durations.h"
#include "client/tls_context.h"
#include "rpc/proxy_choice.h"

namespace etcd::proxy {

namespace {

// This is twice rpc::ResetLimit::rapid_ns.
constexpr std::chrono::milliseconds kCancelDelay{100};

// Errors: kUnsupported if HTTPS_PROXY names a forward proxy that cannot be used.
Result<std::vector<client::Endpoint>> parse_endpoints(const std::vector<std::string>& texts) {
  const auto proxies = rpc::ProxyChoice::from_environment();
  std::vector<client::Endpoint> endpoints;
  for (const std::string& text : texts) {
    client::Endpoint& endpoint = endpoints.emplace_back(client::parse_endpoint(text));
    TRY_ASSIGN(endpoint.proxy, proxies.choose(rpc::ProxyChoice::Scheme::kGrpc, endpoint.address));
  }
  return endpoints;
}

}  // namespace

Result<std::unique_ptr<Members>> Members::open(rpc::Loop& loop, const client::Options& options,
                                               const ProbeTiming& timing, base::Metrics& metrics,
                                               base::Logger& log) {
  if (options.endpoints.empty()) return fail(Errc::kInvalid, "etcdclient: no available endpoints");
  TRY(parse_endpoints(options.endpoints));
  client::Connections::Settings settings;
  if (client::wants_tls(client::parse_endpoint(options.endpoints.front()), options.tls)) {
    auto context = client::open_tls(options.tls);
    if (!context) return fail(Errc::kInvalid, context.error().message);
    settings.tls = std::move(*context);
  }
  settings.first = options.first_endpoint;
  settings.run_apart = options.run_apart;
  settings.limits.ping_after_ns = client::clamped_ns(options.keepalive_time);
  settings.limits.ping_timeout_ns = client::clamped_ns(options.keepalive_timeout);
  settings.limits.max_answer_bytes = options.max_answer_bytes;
  std::unique_ptr<Members> members(
      new Members(loop, std::move(settings), options.max_request_bytes, timing, metrics, log));
  members->use_endpoints(options.endpoints);
  return members;
}

Members::Members(rpc::Loop& loop, client::Connections::Settings settings,
                 std::size_t max_request_bytes, const ProbeTiming& timing, base::Metrics& metrics,
                 base::Logger& log)
    : loop_(loop),
      settings_(std::move(settings)),
      max_request_bytes_(max_request_bytes),
      timing_(timing),
      log_(log),
      switches_(metrics.counter("etcdpp_proxy_member_switches_total",
                                "How often the proxy has moved its calls to another member.")) {
  start_timer(loop_, probe_timer_, timing_.interval);
}

bool Members::use_endpoints(const std::vector<std::string>& endpoints) {
  const auto parsed = parse_endpoints(endpoints);
  if (!parsed) {
    log_.warn("the cluster's new endpoints cannot be used", {base::LogField(parsed.error())});
    return false;
  }
  std::vector<std::shared_ptr<Member>> members;
  members.reserve(endpoints.size());
  for (const client::Endpoint& endpoint : *parsed) members.push_back(find_or_connect(endpoint));
  if (std::ranges::is_permutation(members, members_)) return false;
  // Among equally healthy members, the first is chosen. Each proxy starts the list elsewhere.
  const auto first = static_cast<std::ptrdiff_t>(settings_.first % members.size());
  std::ranges::rotate(members, members.begin() + first);
  members_ = std::move(members);
  if (!current_) current_ = members_.front();
  if (std::ranges::count(members_, current_) == 0) switch_to(members_.front(), "removed");
  choose();
  return true;
}

std::shared_ptr<Member> Members::find_or_connect(const client::Endpoint& endpoint) {
  for (const auto& member : members_) {
    if (member->endpoint().address == endpoint.address) return member;
  }
  client::Connections::Settings settings = settings_;
  settings.endpoints = {endpoint};
  settings.first = 0;
  return std::make_shared<Member>(loop_, std::move(settings), [this] { choose(); });
}

void Members::note_unready(Member& member) {
  member.note_unready();
  choose();
}

Members::Health Members::health_of(Member& member) const {
  if (member.connection() == nullptr) return Health::kDown;
  if (member.silence() >= timing_.avoid_after) return Health::kSilent;
  return member.is_ready() ? Health::kReady : Health::kUnready;
}

void Members::tick() {
  start_timer(loop_, probe_timer_, timing_.interval);
  if (members_.size() < 2) return;
  for (const auto& member : members_) member->probe();
  choose();
  if (health_of(*current_) <= Health::kSilent) return;
  for (const auto& member : members_) {
    if (member->silence() < timing_.disconnect_after) continue;
    log_.warn("closed the connection to a member that does not answer",
              {{"endpoint", member->endpoint().text}});
    member->disconnect();
    notifies_all_ = true;
    notify_soon();
  }
}

void Members::choose() {
  constexpr std::array<const char*, 3> kReasons = {"no connection", "no answer", "not ready"};
  const Health health = health_of(*current_);
  const auto best = std::ranges::max_element(
      members_, {}, [this](const std::shared_ptr<Member>& member) { return health_of(*member); });
  // At the start, the fastest member must not win: all proxies would choose the same one.
  const bool is_too_early = current_->is_new() && health != Health::kSilent;
  // When a quorum returns, all members recover at about the same time. A switch would end the
  // watches whose tokens the other member does not know.
  const bool may_recover_too = health == Health::kUnready && (*best)->is_recovering();
  if (!is_too_early && !may_recover_too && health_of(**best) > health)
    switch_to(*best, kReasons.at(static_cast<std::size_t>(health)));
  if (!waiting_.empty() && current_->connection() != nullptr) notify_soon();
}

void Members::switch_to(std::shared_ptr<Member> member, const char* reason) {
  log_.info(
      "switched to another member",
      {{"from", current_->endpoint().text}, {"to", member->endpoint().text}, {"reason", reason}});
  switches_.add();
  current_ = std::move(member);
  notifies_all_ = true;
  notify_soon();
}

Members::ObserverId Members::add(Observer& observer) {
  observers_.emplace_hint(observers_.end(), ++last_id_, &observer);
  return last_id_;
}

void Members::remove(ObserverId id) {
  observers_.erase(id);
  waiting_.erase(id);
}

void Members::notify_soon() {
  if (!notify_timer_.started()) start_timer(loop_, notify_timer_, {});
}

// An observer may add and remove observers.
void Members::notify() {
  std::set<ObserverId> due = std::exchange(waiting_, {});
  if (std::exchange(notifies_all_, false)) {
    for (const auto& [id, observer] : observers_) due.insert(id);
  }
  for (const ObserverId id : due) {
    const auto found = observers_.find(id);
    if (found != observers_.end()) found->second->on_members_changed();
  }
}

void Members::cancel_later(std::unique_ptr<rpc::GrpcCall> call) {
  to_cancel_.emplace_back(now(loop_) + kCancelDelay, std::move(call));
  if (!cancel_timer_.started()) start_timer(loop_, cancel_timer_, kCancelDelay);
}

void Members::cancel_due_calls() {
  const Time time = now(loop_);
  while (!to_cancel_.empty() && to_cancel_.front().first <= time) to_cancel_.pop_front();
  if (!to_cancel_.empty()) start_timer(loop_, cancel_timer_, to_cancel_.front().first - time);
}

}  // namespace etcd::proxy
