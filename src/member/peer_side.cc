#include "member/peer_side.h"

#include <netinet/in.h>

#include <algorithm>
#include <future>
#include <utility>

#include "cluster/older_members.h"
#include "cluster/version_policy.h"
#include "member/older_peers.h"
#include "member/repair_pages.h"
#include "member/witness_side.h"
#include "node/report_damage.h"
#include "peer/message_stream.h"
#include "rpc/tcp_options.h"

namespace etcd::member {

namespace {

constexpr std::int64_t kVersionNs = 4 * rpc::kSecond;

constexpr unsigned kNameThreads = 2;  // one name that nobody answers for does not hold up all members

peer::Peers::Options peer_options(const Config& config, node::Worker& files, WorkerThreads& names, base::Metrics& metrics,
                                  std::function<void()> removed) {
  return {
      .peer_urls = base::to_strings(config.cluster.initial_advertise_peer_urls),
      .dial_ns = rpc::kSecond + static_cast<std::int64_t>(config.member.election_ms) * 1'000'000,
      // Go members say that they are there three times in the limit that they are given, which has
      // to be the same for all.
      .silence_ns = config.member.raft_read_timeout.count(),
      .look_up_apart = [&names](peer::Peers::Job job) { names.push(std::move(job)); },
      .read_files_apart = [&files](peer::Peers::Job job) { files.inbox().push(std::move(job)); },
      .metrics = &metrics,
      .stop = std::move(removed),
      .is_replica = config.cluster.is_replica,
      .process = draw_process_name(config)};
}

node::PeerResponse to_response(peer::Answer answer) {
  const auto cluster = peer::parse_hex_id(answer.fields.find("x-etcd-cluster-id").value_or(""));
  return {answer.status, std::move(answer.body), ClusterId(cluster.value_or(0))};
}

// The versions of members, as their answers come in.
struct Versions {
  std::size_t missing = 0;
  std::optional<cluster::VersionSpan> all = cluster::VersionSpan{cluster::kServerVersion, cluster::kServerVersion};
  node::VersionsTold told;

  void add(const std::optional<cluster::Version>& version) {
    if (all && version) {
      *all = {std::min(all->lowest, *version), std::max(all->highest, *version),
              cluster::has_lax_permissions(*version) ? version : all->lax};
    } else {
      all.reset();
    }
    if (--missing == 0) told(all);
  }
};

// Neither a loopback address nor that of all interfaces.
bool can_be_reached(const rpc::SocketAddress& address) {
  if (address.family() == AF_INET) {
    const std::uint32_t ip = ntohl(reinterpret_cast<const sockaddr_in&>(address.storage).sin_addr.s_addr);
    return ip != INADDR_ANY && (ip >> 24) != IN_LOOPBACKNET;
  }
  const in6_addr& ip = reinterpret_cast<const sockaddr_in6&>(address.storage).sin6_addr;
  return !IN6_IS_ADDR_LOOPBACK(&ip) && !IN6_IS_ADDR_UNSPECIFIED(&ip);
}

// With the gate SetMemberLocalAddr the first address among the advertised URLs that others can reach; else the system's choice.
std::optional<rpc::SocketAddress> member_local_address(const Config& config, base::Logger& logger) {
  if (!config.features.enabled("SetMemberLocalAddr")) return std::nullopt;
  const base::Logger::Fields urls = {{"advertise-peer-urls", base::to_strings(config.cluster.initial_advertise_peer_urls)}};
  logger.info("searching for a suitable member local address in AdvertisePeerURLs", urls);
  for (const Url& url : config.cluster.initial_advertise_peer_urls) {
    const auto place = base::split_host_port(url.host);
    if (!place || !base::is_ip_address(place->host)) continue;
    const bool is_ip6 = place->host.find(':') != std::string::npos;
    const auto address = rpc::numeric_address(is_ip6 ? "[" + place->host + "]:0" : place->host + ":0");
    if (!address || !can_be_reached(*address)) continue;
    logger.info("setting member local address", {{"LocalAddr", place->host}});
    return address;
  }
  logger.warn("unable to set a member local address due to lack of suitable local addresses", urls);
  return std::nullopt;
}

}  // namespace

PeerSide::PeerSide(const Config& config, std::function<void()> removed, base::Metrics& metrics,
                   base::Clock& clock, base::Logger& logger, node::Worker* files)
    : config_(config),
      logger_(logger),
      loop_("peer", clock),
      file_thread_("peer-files", clock),
      dialled_names_("peer-dial", kNameThreads, clock),
      name_checks_(std::make_shared<rpc::NameChecks>(
          tls::system_names(), [this](node::Job job) { accepted_names_.push(std::move(job)); },
          clock)),
      accepted_names_("peer-names", kNameThreads, clock),
      own_files_(file_thread_.wakeup(), clock),
      files_(files != nullptr ? *files : own_files_),
      peers_(loop_.loop(),
             peer_options(config, files_, dialled_names_, metrics, std::move(removed)), logger) {}

api::PeerAccess PeerSide::access() {
  return {.active_since_ns = [this](MemberId id) { return peers_.active_since_ns(id); },
          .ask = std::bind_front(&PeerSide::ask, this)};
}

void PeerSide::ask_versions(std::shared_ptr<const cluster::View> view, node::VersionsTold told) {
  loop().post([this, view = std::move(view), told = std::move(told)]() mutable {
    const auto versions = std::make_shared<Versions>();
    versions->told = std::move(told);
    versions->missing = 1;
    for (const cluster::Member& member : view->members) {
      if (member.id == peers_.identity().member) continue;
      ++versions->missing;
      peer::ask(peers_.network(), member.peer_urls, {}, "GET", "/version", "", kVersionNs,
                [this, versions, member,
                 downgrade = view->downgrade](const Result<peer::Answer>& answer) {
                  if (!answer) log_no_version(member, answer.error());
                  const auto version =
                      answer ? server_version_in(to_response(*answer)) : std::nullopt;
                  if (version) log_delay(downgrade, member.id, *version);
                  versions->add(version);
                });
    }
    log_delay(view->downgrade, peers_.identity().member, cluster::kServerVersion);
    versions->add(cluster::kServerVersion);
  });
}

void PeerSide::ask(node::PeerRequest request,
                   std::function<void(Result<node::PeerResponse>)> done) {
  loop().post([this, request = std::move(request), done = std::move(done)]() mutable {
    rpc::HttpFields fields;
    if (request.cluster != ClusterId(0)) {
      fields =
          peer::request_fields({request.cluster, request.sender,
                                base::to_strings(config_.cluster.initial_advertise_peer_urls)});
    }
    fields.insert(fields.end(), request.fields.begin(), request.fields.end());
    peer::ask(peers_.network(), std::move(request.urls), fields, std::move(request.method),
              std::move(request.target), std::move(request.body), request.timeout.count(),
              [done = std::move(done)](Result<peer::Answer> answer) {
                if (!answer) return done(fail(answer.error()));
                done(to_response(std::move(*answer)));
              });
  });
}

// Each of its URLs was tried.
void PeerSide::log_no_version(const cluster::Member& member, const Error& why) {
  const base::LogField id("remote-member-id", cluster::to_hex(member.id));
  for (const std::string& url : member.peer_urls) {
    logger_.warn("failed to reach the peer URL",
                 {{"address", url + "/version"}, id, base::LogField(why)});
  }
  logger_.warn("failed to get version", {id, base::LogField(why)});
}

// Names a member whose program still has to be replaced.
void PeerSide::log_delay(const cluster::Downgrade& downgrade, MemberId member,
                         const cluster::Version& version) {
  if (!cluster::delays_downgrade(downgrade, version)) return;
  logger_.warn("remotes server has mismatching etcd version",
               {{"remote-member-id", cluster::to_hex(member)},
                {"current-server-version", cluster::to_string(cluster::minor_of(version))},
                {"target-version", downgrade.target_version}});
}

void PeerSide::use_tls(const TlsSide& tls) {
  tls_ = tls.peers;
  peers_.network().use_tls(tls.dial_peers);
  peers_.network().dial_from(member_local_address(config_, logger_));
}

Status PeerSide::listen(rpc::HttpHandler pages, std::vector<rpc::Loop*> handshake_loops, std::size_t max_connections) {
  rpc::Options options;  // It has a budget of its own, so that no client can hold up a member.
  options.memory->set_ceiling(base::MemoryKind::kRequests, 2 * peer::kMaxMessageBytes);
  options.max_connections = max_connections;
  options.max_handshakes = std::min(options.max_handshakes, max_connections / 8);  // four times as many at most: strangers leave half to the members
  options.max_http_body_bytes = peer::kMaxMessageBytes;
  options.http_idle_timeout_ns = 5 * rpc::kMinute;  // etcd's, on this port
  options.unacknowledged_timeout_ns = rpc::kPeerUnacknowledgedNs;
  options.limits_unsent = false;  // Members are few, and their streams have limits of their own.
  options.streams_body = peer::Peers::streams_body;
  server_ = std::make_unique<rpc::Server>(
      options, no_services_,
      [this, pages = std::move(pages)](rpc::HttpRequest request, rpc::HttpResponder responder) {
        if (starter_ != nullptr) return serve_without_node(request, std::move(responder));
        if (request.path == node::kDbPath) return peers_.serve_db(request, std::move(responder));
        const bool is_raft = request.path == "/raft" || request.path.starts_with("/raft/");
        is_raft ? peers_.serve(std::move(request), std::move(responder)) : pages(std::move(request), std::move(responder));
      },
      std::vector<rpc::Loop*>{&loop()}, logger_, std::move(handshake_loops));
  for (const ListenPlace& place : listen_places(config_.member.listen_peer_urls)) {
    TRY_ASSIGN(const std::string address, server_->listen(place.address, rpc::Serves::kHttpOnly, secured(place)));
    logger_.info("serving peer traffic", {{"address", address}});
    addresses_.push_back(address);
  }
  return {};
}

std::shared_ptr<const rpc::TlsListen> PeerSide::secured(const ListenPlace& place) {
  if (!place.is_secure) return nullptr;
  rpc::TlsListen listen{.context = tls_, .plain_too = place.is_plain, .endpoint = "peer"};
  if (!config_.security.peer.skip_client_san_verification) listen.names = name_checks_;
  return std::make_shared<const rpc::TlsListen>(std::move(listen));
}

LoopThread& PeerSide::start(policy::ManagedNode& managed) {
  node::LocalNode& node = managed.node();
  const node::NodeStatus status = node.status();
  peers_.start(
      {.receive = [&node](raft::Message message) { node.receive(std::move(message)); },
       .unreachable = [&node](MemberId id) { node.unreachable(id); },
       .gone = [&node](MemberId id) { node.gone(id); },
       .snapshot_sent = [&node](const raft::ReportSnapshot& report) { node.snapshot_sent(report); },
       .begin_receiving = std::bind_front(&policy::ManagedNode::begin_receiving, &managed),
       .on_damage =
           [&node](const Error& error) {
             node::report_damage(node.integrity(), node::Finder::kSnapshot, error);
           }},
      status.cluster_id, status.member_id);
  start_threads();
  return loop_;
}

void PeerSide::start(Starter& starter) {
  starter_ = &starter;
  const node::MemberState state = starter.state();
  peers_.start({.receive = [](const raft::Message&) {},
                .unreachable = [](MemberId) {},
                .gone = [](MemberId) {},
                .snapshot_sent = [](const raft::ReportSnapshot&) {},
                .begin_receiving =
                    [&starter](const raft::SnapshotMetadata& metadata, node::DbPurpose) {
                      return starter.begin_receiving(metadata);
                    }},
               state.cluster, state.member);
  start_threads();
  loop_.start();
}

// To raft's requests the member has to look absent, or the others would count on it.
void PeerSide::serve_without_node(const rpc::HttpRequest& request, rpc::HttpResponder responder) {
  if (request.path == node::kDbPath) return peers_.serve_db(request, std::move(responder));
  std::move(responder).respond(request.path == node::kStatePath
                                   ? state_page(starter_->state())
                                   : rpc::plain_error(503, "this member has no data yet"));
}

void PeerSide::start_threads() {
  file_thread_.add([this](std::int64_t) { return files_.step(); });
  dialled_names_.start();
  if (tls_ != nullptr) accepted_names_.start();
  if (&files_ == &own_files_) file_thread_.start();
}

void PeerSide::stop() {
  for (const std::string& address : addresses_) {
    logger_.info("stopping serving peer traffic", {{"address", address}});
  }
  std::promise<void> stopped;
  loop().post([&] {
    peers_.stop();
    stopped.set_value();
  });
  stopped.get_future().wait();
  file_thread_.stop();
  name_checks_->stop();
  loop_.stop();
}

void PeerSide::close() {
  (void)files_.step();
  loop().run_once(0);
  server_.reset();
  for (const std::string& address : addresses_) {
    logger_.info("stopped serving peer traffic", {{"address", address}});
  }
}

}  // namespace etcd::member
