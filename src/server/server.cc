#include "server/server.h"

#include <unistd.h>

#include <algorithm>
#include <atomic>
#include <csignal>
#include <cstdlib>
#include <functional>
#include <future>
#include <optional>
#include <system_error>
#include <thread>

#include "api/api.h"
#include "api/auth/passwords.h"
#include "api/auth/tokens.h"
#include "api/requests/call_spans.h"
#include "base/file.h"
#include "base/metrics.h"
#include "dns/name_service.h"
#include "node/local_node.h"
#include "rpc/listener.h"
#include "server/archive_side.h"
#include "server/build_info.h"
#include "server/corruption_at_start.h"
#include "server/descriptors.h"
#include "server/etcdpp_variables.h"
#include "server/forward_proxies.h"
#include "server/init_notice.h"
#include "server/initial_members.h"
#include "server/joining.h"
#include "server/lifecycle/first_data.h"
#include "server/lifecycle/peer_scheme.h"
#include "server/lifecycle/root_user.h"
#include "server/lifecycle/shrink_on_stop.h"
#include "server/lifecycle/wanted_members.h"
#include "server/member_console.h"
#include "server/peer_side.h"
#include "server/pprof/pages.h"
#include "server/repair/pages.h"
#include "server/repair/repair_options.h"
#include "server/repair/restart.h"
#include "server/repair/standby.h"
#include "server/request_log.h"
#include "server/room_options.h"
#include "server/secrets.h"
#include "server/serving_lines.h"
#include "server/startup.h"
#include "server/startup_pages.h"
#include "server/stop_signal.h"
#include "server/threads.h"
#include "server/tls_side.h"
#include "server/trace_exporter.h"
#include "server/unsynced_files.h"
#include "server/validate.h"
#include "server/worker_threads.h"
#include "server/write_threads.h"

namespace etcd::server {

namespace {

constexpr std::int64_t kDrainNs = 2'000'000'000;
constexpr std::int64_t kTransferNs = 2'000'000'000;

std::string_view name_of(rpc::Serves serves) {
  switch (serves) {
    case rpc::Serves::kBoth: return "grpc+http";
    case rpc::Serves::kGrpcOnly: return "grpc";
    case rpc::Serves::kHttpOnly: return "http";
  }
  return "";
}

// Of the members that can lead, the one that has been reachable for longest; 0: there is none.
MemberId best_successor(const peer::Peers& peers, const cluster::View& view, MemberId local) {
  MemberId best;
  std::int64_t since_ns = 0;
  for (const cluster::Member& member : view.members) {
    const std::int64_t active_ns = peers.active_since_ns(member.id);
    const bool can_lead = member.id != local && !member.is_learner && active_ns != 0;
    if (!can_lead || (best != MemberId(0) && active_ns >= since_ns)) continue;
    best = member.id;
    since_ns = active_ns;
  }
  return best;
}

std::vector<rpc::Loop*> loops_of(const std::vector<std::unique_ptr<LoopThread>>& threads) {
  std::vector<rpc::Loop*> loops;
  for (const auto& thread : threads) loops.push_back(&thread->loop());
  return loops;
}

struct ClientPort {
  ListenPlace place;
  rpc::Serves serves;
  std::string address;  // as bound
};

// Everything of one process, in the order in which it is built.
class Server {
 public:
  Server(const Config& config, base::Logger& logger, std::unique_ptr<base::FileSystem> files)
      : config_(config),
        logger_(logger),
        files_(std::move(files)),
        peer_side_(config, [this] { end_removed(); }, metrics_, clock_, logger) {
    for (std::size_t i = 0; i < io_thread_count(std::thread::hardware_concurrency()); ++i) {
      io_.push_back(std::make_unique<LoopThread>("io-" + std::to_string(i), clock_));
    }
    for (std::size_t i = 0; i < computing_thread_count(std::thread::hardware_concurrency()) && listens_with_tls(config); ++i) {
      handshakes_.push_back(std::make_unique<LoopThread>("tls-" + std::to_string(i), clock_, Share::kHalf));
    }
  }

  // `found` is a fault that has made the process restart.
  Status open(std::optional<node::Fault> found);
  void start();
  // With --shrink-on-stop, this may remove the member from the cluster. It comes before stop().
  void shrink();
  // Hands leadership over, ends the clients' calls, stops the threads, and closes the node last.
  void stop();
  // It was asked to stop because the cluster has removed it.
  bool is_removed() const { return is_removed_.load(); }
  // A removal that is not confirmed may be the word of a member with --force-new-cluster.
  bool is_removal_confirmed() const { return is_removal_confirmed_.load(); }
  // After stop(): stays alive until the next signal, and returns it.
  int idle(StopSignal& stop_signal);

 private:
  std::vector<rpc::Loop*> loops() { return loops_of(io_); }
  std::vector<rpc::Loop*> handshake_loops() { return loops_of(handshakes_); }
  void on_published();
  void serve_clients();
  std::shared_ptr<const rpc::TlsListen> secured(const ListenPlace& place, std::shared_ptr<rpc::NameChecks> names = nullptr) const;
  rpc::Options client_options();
  rpc::Options monitor_options() const;
  base::FileSystem& choose_node_files();
  void sync_node_files();
  Status open_node(std::optional<node::Fault> found);
  Result<node::RepairOutcome> repair(const node::NodeOptions& options,
                                     const std::optional<node::Fault>& found);
  Status try_open_node(node::NodeOptions options, const node::RepairOutcome& repaired);
  Status check_places() const;
  Status prepare_first_start(node::StartOptions& start);
  Status open_api();
  void open_lifecycle(std::string root_password);
  Status listen_for_clients();
  Status bind(const Urls& urls, rpc::Serves serves);
  Status listen_for_members();
  Status listen_for_monitors();
  void drain(rpc::Server& server);
  void transfer_leadership();
  void skip_transfer(const node::NodeStatus& status, const std::string& why);
  void end_removed();

  const Config& config_;
  base::Logger& logger_;
  const std::uint64_t descriptor_limit_ = raise_descriptor_limit();
  const ConnectionLimits most_connections_ = connections_under(descriptor_limit_);
  DescriptorWatch descriptors_{logger_};
  ProcessClock clock_;
  std::unique_ptr<base::FileSystem> files_;
  UnsyncedFiles unsynced_files_{*files_};  // Only the node uses it: the archive always syncs.
  base::Metrics metrics_;
  WriteThreads write_{static_cast<std::int64_t>(config_.member.heartbeat_ms) * 1'000'000, clock_};
  StageThread disk_{"disk", clock_};
  StageThread flush_{"flush", clock_};
  StageThread work_{"work", clock_};
  // A client uses one at a time, so its long reads leave the other to the rest.
  WorkerThreads read_{"read", 2, clock_, Share::kWhole};
  WorkerThreads hash_{"hash", std::thread::hardware_concurrency(), clock_};  // passwords
  StageThread verify_{"verify", clock_};
  node::Worker verifier_{verify_.wakeup()};  // of signed tokens; not behind passwords, which take a thousand times as long
  std::vector<std::unique_ptr<LoopThread>> io_;
  std::vector<std::unique_ptr<LoopThread>> handshakes_;  // where strangers' TLS handshakes happen
  // On --listen-metrics-urls, and on no other port for clients, etcd compares their certificates with their addresses.
  const std::shared_ptr<rpc::NameChecks> name_checks_ = std::make_shared<rpc::NameChecks>(
      tls::system_names(), [this](node::Job job) { names_.push(std::move(job)); }, clock_);
  // Two, so that one name that nobody answers for does not hold up all who ask.
  WorkerThreads names_{"metrics-names", 2, clock_};
  std::optional<pprof::Pages> pprof_;
  std::unique_ptr<RequestLog> request_log_;  // Each of these two is null unless it is configured.
  std::unique_ptr<TraceExporter> traces_;
  TlsSide tls_;
  PeerSide peer_side_;
  std::unique_ptr<ArchiveSide> archive_;  // null: there is none
  std::unique_ptr<node::LocalNode> node_;
  std::unique_ptr<api::Api> api_;
  std::optional<MemberConsole> console_;
  std::optional<RootUser> root_user_;  // Both of these run on the verifier's thread.
  std::optional<PeerScheme> peer_scheme_;
  std::atomic<node::Stopping> stopping_ = node::Stopping::kNo;
  rpc::ServiceTable services_;
  rpc::ServiceTable no_services_;
  std::unique_ptr<rpc::Server> clients_;
  std::vector<ClientPort> client_ports_;
  std::unique_ptr<rpc::Server> monitors_;  // --listen-metrics-urls
  std::atomic<bool> is_removed_ = false;
  std::atomic<bool> is_removal_confirmed_ = false;
  node::Condition standby_ = node::Condition::kEmpty;  // It counts while there is no node.
  std::optional<RestartOnUnreadablePage> restart_on_unreadable_page_;
};

Status Server::open(std::optional<node::Fault> found) {
  const bool is_first_start = !is_member_initialized(config_, *files_);
  TRY(check_listen_urls(config_.member));
  log_ports(config_.member, logger_);
  TRY_ASSIGN(tls_, open_tls(config_, *files_, metrics_, clock_, logger_));
  peer_side_.use_tls(tls_);
  const auto proxies = rpc::ProxyChoice::from_environment();
  TRY(check_forward_proxies(proxies, config_, logger_));
  peer_side_.use_proxies(proxies);
  log_summary(config_, !is_first_start, logger_);
  add_build_info(metrics_);
  if (config_.monitoring.enable_pprof)
    pprof_.emplace(without_secrets(config_.command_line), clock_, logger_);
  TRY_ASSIGN(traces_, TraceExporter::open(config_.monitoring, metrics_, logger_));
  TRY_ASSIGN(request_log_, RequestLog::open(config_, *files_, metrics_));
  std::string root_password;
  if (const std::string& path = config_.lifecycle.root_password_file; !path.empty()) {
    TRY_ASSIGN(root_password, read_root_password(*files_, path));
  }
  TRY(open_node(std::move(found)));
  TRY(open_api());
  open_lifecycle(std::move(root_password));
  // A port that another process has ends the start, before this member takes part in anything.
  TRY(listen_for_clients());
  TRY(listen_for_members());
  return listen_for_monitors();
}

// A fault that keeps the node from opening leads to a repair, and then to another attempt.
Status Server::open_node(std::optional<node::Fault> found) {
  TRY_ASSIGN(node::NodeOptions options, node_options(config_, metrics_));
  options.repair = repair_options(config_, *files_, metrics_, logger_);
  options.start.on_fault = [&found](const node::Fault& fault) { found = fault; };
  node::export_condition(metrics_,
                         [this] { return node_ ? node_->integrity().condition() : standby_; });
  bool is_first_start = false;
  for (;;) {
    TRY_ASSIGN(const node::RepairOutcome outcome, repair(options, std::exchange(found, {})));
    if (outcome.starts_over) continue;
    is_first_start = !is_member_initialized(config_, *files_);
    const Status opened = try_open_node(options, outcome);
    if (opened) break;
    if (!found) return opened;
  }
  log_quota(config_.member.quota_backend_bytes, logger_);
  log_request_limit(config_.member.max_request_bytes, logger_);
  log_member_starts(node_->status(), node_->cluster()->cluster_version, logger_);
  if (is_first_start || !config_.features.enabled("InitialCorruptCheck")) return {};
  return check_corruption_at_start(*node_, options.limits.timeout_ns, tls_.dial_peers, logger_);
}

Result<node::RepairOutcome> Server::repair(const node::NodeOptions& options,
                                           const std::optional<node::Fault>& found) {
  restart_on_unreadable_page_.reset();
  node::StartOptions start = options.start;
  start.initial_cluster = cluster::parse_initial_cluster(config_.cluster.initial_cluster)
                              .value_or(start.initial_cluster);
  const node::RepairSite site{*files_, start, options.repair, clock_, logger_};
  TRY_ASSIGN(std::optional<node::RepairNote> note, node::choose_repair(site, found));
  if (!note) return node::RepairOutcome();
  TRY(check_places());
  standby_ = note->pending ? node::Condition::kRepairing : node::Condition::kEmpty;
  Standby standby(config_, tls_, metrics_, logger_);
  TRY(standby.start());
  const bool is_empty = !note->pending;
  TRY_ASSIGN(node::RepairOutcome outcome, standby.repair(site, std::move(*note)));
  // The standby answers liveness probes during a restore.
  if (is_empty && !outcome.join && !is_member_initialized(config_, *files_))
    TRY(prepare_first_data(config_, *files_, base::system_clock(), logger_));
  return outcome;
}

Status Server::try_open_node(node::NodeOptions options, const node::RepairOutcome& repaired) {
  options.repair.known_fault = repaired.known_fault;
  options.start.join = repaired.join;
  if (is_member_initialized(config_, *files_)) {
    options.start.initial_cluster = configured_members(config_);
  } else if (!repaired.join) {
    TRY(check_places());
    const Status prepared = prepare_first_start(options.start);
    if (!prepared) logger_.error("bootstrap failed", {base::LogField(prepared.error())});
    TRY(prepared);
  }
  if (!archive_) {
    TRY_ASSIGN(archive_, ArchiveSide::open(config_, *files_, metrics_, clock_, logger_));
  }
  options.apply.archive = archive_.get();
  if (config_.repair.checksums == "warn")
    options.start.db.on_mismatch = bolt::log_mismatches(logger_);
  options.transport = &peer_side_.peers();
  options.active_since_ns = [this](MemberId id) { return peer_side_.peers().active_since_ns(id); };
  options.ask_versions = [this](std::shared_ptr<const cluster::View> view, node::VersionsTold told) {
    peer_side_.ask_versions(std::move(view), std::move(told));
  };
  options.restart_process = restart_process;
  options.ask_peer = std::bind_front(&PeerSide::ask, &peer_side_);
  const node::NodeWakeups wakeups{write_.wakeup(), write_.wakeup(), disk_.wakeup(), flush_.wakeup(),
                                  work_.wakeup()};
  auto ready = [this] { on_published(); };
  if (options.repair.restart) restart_on_unreadable_page_.emplace();
  TRY_ASSIGN(node_,
             node::LocalNode::open(choose_node_files(), options, wakeups, ready, clock_, logger_));
  return {};
}

base::FileSystem& Server::choose_node_files() {
  const bool skips_syncs = config_.maintenance.unsafe_no_fsync;
  metrics_
      .gauge("etcdpp_unsafe_no_fsync", "Whether --unsafe-no-fsync is set. 1 if so, 0 otherwise.")
      .set(skips_syncs ? 1 : 0);
  if (!skips_syncs) return *files_;
  logger_.warn(
      "--unsafe-no-fsync is set; a power cut can lose acknowledged writes and damage the data "
      "directory");
  return unsynced_files_;
}

void Server::sync_node_files() {
  const MemberConfig& member = config_.member;
  Status synced = unsynced_files_.sync_tree(base::join_path(member.data_dir, "member"));
  if (synced && !member.wal_dir.empty()) synced = unsynced_files_.sync_tree(member.wal_dir);
  if (!synced) logger_.fatal("failed to sync the data directory", {base::LogField(synced.error())});
}

Status Server::open_api() {
  api::Options options = api_options(config_);
  options.read_elsewhere = [this](node::Job job) { read_.push(std::move(job)); };
  options.hash_elsewhere = [this](node::Job job) { hash_.push(std::move(job)); };
  options.verify_elsewhere = [this](node::Job job) { verifier_.inbox().push(std::move(job)); };
  TRY_ASSIGN(const api::Tokens::Options tokens, token_options(config_.security));
  TRY_ASSIGN(options.tokens, api::Tokens::open(tokens, {metrics_, clock_, logger_, files_.get()}));
  options.peers = peer_side_.access();
  if (pprof_) options.pprof = std::bind_front(&pprof::Pages::serve, &*pprof_);
  if (request_log_) options.log_request = std::bind_front(&RequestLog::add, request_log_.get());
  if (traces_) options.tracer = &traces_->tracer();
  api_ = std::make_unique<api::Api>(*node_, std::move(options), loops(), metrics_, clock_, logger_);
  api_->register_services(services_);
  return {};
}

void Server::open_lifecycle(std::string root_password) {
  if (!root_password.empty()) {
    const int cost = api::usable_bcrypt_cost(api_options(config_).bcrypt_cost, base::null_logger());
    root_user_.emplace(*node_, verifier_, RootUser::Options{std::move(root_password), cost},
                       logger_);
  }
  if (config_.repair.join.empty()) return;
  peer_scheme_.emplace(*node_, verifier_,
                       base::to_strings(config_.cluster.initial_advertise_peer_urls), logger_);
}

// With --root-password-file, no client is served before authentication is enabled.
void Server::on_published() {
  const auto serve = [this] { io_.front()->loop().post([this] { serve_clients(); }); };
  if (node_->integrity().is_fenced()) return serve();  // It serves no data.
  verifier_.inbox().push([this, serve] {
    if (peer_scheme_) peer_scheme_->begin();
    if (root_user_) root_user_->begin(serve);
  });
  if (config_.lifecycle.root_password_file.empty()) serve();
}

// Binds the ports; serve_clients() follows once the member has published itself.
Status Server::listen_for_clients() {
  rpc::HttpHandler pages = api_->http_handler();
  if (config_.extensions.console != "off")
    pages = console_.emplace(config_, *api_).before(std::move(pages));
  clients_ = std::make_unique<rpc::Server>(client_options(), services_, std::move(pages), loops(),
                                           logger_, handshake_loops());
  api_->observe(*clients_);
  const Urls& http_urls = config_.member.listen_client_http_urls;
  TRY(bind(config_.member.listen_client_urls,
           http_urls.empty() ? rpc::Serves::kBoth : rpc::Serves::kGrpcOnly));
  return bind(http_urls, rpc::Serves::kHttpOnly);
}

Status Server::listen_for_members() {
  rpc::HttpHandler pages = api_->peer_handler(peer_side_.loop());
  pages = with_repair_pages(*node_, stopping_, std::move(pages));
  pages = with_wanted_page(config_, *files_, std::move(pages));
  if (archive_) pages = archive_->with_page(std::move(pages));
  return peer_side_.listen(std::move(pages), handshake_loops(), most_connections_.members);
}

Status Server::listen_for_monitors() {
  const Urls& urls = config_.monitoring.listen_metrics_urls;
  if (urls.empty()) return {};
  monitors_ = std::make_unique<rpc::Server>(monitor_options(), no_services_, api_->http_handler(true), loops(), logger_, handshake_loops());
  const auto names = config_.security.client.skip_client_san_verification ? nullptr : name_checks_;
  for (const ListenPlace& place : listen_places(urls)) {
    TRY(monitors_->listen(place.address, rpc::Serves::kHttpOnly, secured(place, names)));
  }
  for (const Url& url : urls) logger_.info("serving metrics", {{"address", url.to_string()}});
  return {};
}

// The first start writes the cluster and the member's URLs to the log, so it must not fail after
// that because an address is in use. Two addresses that overlap, like 0.0.0.0 and 127.0.0.1, can
// both be bound, but not listened on: so this listens on all for a moment.
Status Server::check_places() const {
  const MemberConfig& member = config_.member;
  std::vector<rpc::Listener> listeners;
  for (const Urls* urls : {&member.listen_peer_urls, &member.listen_client_urls, &member.listen_client_http_urls, &config_.monitoring.listen_metrics_urls}) {
    for (const ListenPlace& place : listen_places(*urls)) {
      TRY_ASSIGN(rpc::Listener listener, rpc::Listener::bind(place.address));
      TRY(listener.listen());
      listeners.push_back(std::move(listener));
    }
  }
  return {};
}

// A member without a log does not know yet which cluster it will be part of.
Status Server::prepare_first_start(node::StartOptions& start) {
  TRY(check_may_start_empty(config_));
  TRY_ASSIGN(start.initial_cluster, initial_members(config_, dns::system_name_service(), logger_));
  tls_.dial_peers->always_ask_for(expected_name(config_, start.initial_cluster));
  if (config_.cluster.is_new()) {
    start.ask_members = [members = start.initial_cluster, name = start.name, tls = tls_.dial_peers] { return ask_members(members, name, tls); };
    return {};
  }
  TRY_ASSIGN(start.join, find_cluster(start.initial_cluster, start.name, tls_.dial_peers,
                                      dns::system_name_service(), logger_));
  return {};
}

void Server::start() {
  write_.add([this](std::int64_t now_ns) { return node_->step_replica(now_ns); });
  write_.add([this](std::int64_t now_ns) { return node_->step_apply(now_ns); });
  disk_.add([this](std::int64_t) { return node_->step_disk(); });
  flush_.add([this](std::int64_t) { return node_->step_flush(); });
  work_.add([this](std::int64_t) { return node_->step_worker(); });
  work_.add([this](std::int64_t now_ns) { return descriptors_.step(now_ns); });
  verify_.add([this](std::int64_t) { return verifier_.step(); });
  clock_.start();
  peer_side_.start(*node_);
  if (archive_) archive_->start(*node_, peer_side_.access());
  for (auto& io : io_) io->start();
  for (auto& handshakes : handshakes_) handshakes->start();
  work_.start();
  read_.start();
  hash_.start();
  verify_.start();
  if (monitors_ && tls_.clients) names_.start();
  if (pprof_) pprof_->start();
  if (request_log_) request_log_->start();
  if (traces_) traces_->start();
  flush_.start();
  disk_.start();
  write_.start();
  log_serving(config_, node_->status().member_id, logger_);
}

rpc::Options Server::client_options() {
  rpc::Options options = rpc_options(config_);
  options.turn = std::chrono::milliseconds(1);
  options.max_connections = most_connections_.clients;
  if (traces_)
    options.on_call_end =
        std::bind_front(api::trace_call, std::ref(traces_->tracer()), std::ref(clock_));
  if (options.max_connections == 0) {
    logger_.fatal("file descriptor limit of etcd process is too low; please set higher",
                  {{"limit", descriptor_limit_}, {"recommended-limit", kReservedDescriptors}});
  }
  return options;
}

rpc::Options Server::monitor_options() const {
  rpc::Options options = rpc_options(config_);
  options.max_connections = most_connections_.monitors;
  options.http_idle_timeout_ns = 5 * rpc::kMinute;  // as on the peer port: those that were left open must not fill it
  return options;
}

Status Server::bind(const Urls& urls, rpc::Serves serves) {
  for (const ListenPlace& place : listen_places(urls)) {
    TRY_ASSIGN(std::string address, clients_->bind(place.address, serves, secured(place)));
    client_ports_.push_back({place, serves, std::move(address)});
  }
  return {};
}

// On the first loop's thread, once the member has published itself.
void Server::serve_clients() {
  clients_->serve();
  for (const ClientPort& port : client_ports_) {
    const base::Logger::Fields fields = {{"traffic", name_of(port.serves)}, {"address", port.address}};
    logger_.info("ready to serve client requests");
    if (port.place.is_plain) logger_.info("serving client traffic insecurely; this is strongly discouraged!", fields);
    if (port.place.is_secure) logger_.info("serving client traffic securely", fields);
    const bool has_http = port.serves != rpc::Serves::kGrpcOnly;
    if (console_ && has_http && port.place.is_plain && port.address.starts_with("127."))
      logger_.info("serving the console", {{"url", "http://" + port.address + "/console/"}});
  }
  notify_init_daemon(logger_);
  release_startup_pages();
}

std::shared_ptr<const rpc::TlsListen> Server::secured(const ListenPlace& place, std::shared_ptr<rpc::NameChecks> names) const {
  if (!place.is_secure) return nullptr;
  return std::make_shared<const rpc::TlsListen>(rpc::TlsListen{.context = tls_.clients, .plain_too = place.is_plain, .names = std::move(names)});
}

void Server::shrink() {
  if (!config_.lifecycle.shrink_on_stop) return;
  ShrinkOnStop({*node_, std::bind_front(&PeerSide::ask, &peer_side_), peer_side_.peers(),
                peer_side_.loop(), stopping_, is_removed_, clock_, logger_})
      .run(read_wanted_list(config_, *files_));
}

void Server::stop() {
  const base::Logger::Fields fields = {{"name", config_.member.name},
                                       {"data-dir", config_.member.data_dir},
                                       {"advertise-peer-urls", base::to_strings(config_.cluster.initial_advertise_peer_urls)},
                                       {"advertise-client-urls", base::to_strings(config_.cluster.advertise_client_urls)}};
  logger_.info("closing etcd server", fields);
  transfer_leadership();
  api_->stop();
  if (pprof_) pprof_->stop();
  drain(*clients_);
  if (monitors_) drain(*monitors_);
  if (archive_) archive_->stop();
  write_.stop();
  disk_.stop();
  node_->stop_waiting();
  flush_.stop();
  work_.stop();
  read_.stop();
  hash_.stop();
  verify_.stop();
  peer_side_.stop();
  name_checks_->stop();
  for (auto& handshakes : handshakes_) handshakes->stop();
  for (auto& io : io_) io->stop();
  // The node answers all callers that still wait. So their services must still exist, and this
  // thread runs their loops.
  node_->close();
  if (archive_) archive_->finish();
  for (auto& io : io_) io->loop().run_once(0);
  monitors_.reset();
  clients_.reset();
  peer_side_.close();
  api_.reset();
  root_user_.reset();
  node_.reset();  // it clears away what it has prepared in the WAL's folder
  if (request_log_) request_log_->stop(std::chrono::seconds(2));
  if (traces_) traces_->stop();
  if (config_.maintenance.unsafe_no_fsync) sync_node_files();
  logger_.info("closed etcd server", fields);
}

// So the other members need no election, which would begin with a wait.
void Server::transfer_leadership() {
  const node::NodeStatus status = node_->status();
  if (status.leader != status.member_id) return skip_transfer(status, "; local server is not leader");
  const auto view = node_->cluster();
  if (std::ranges::count_if(view->members, [](const cluster::Member& member) { return !member.is_learner; }) == 1) {
    return skip_transfer(status, " for single voting member cluster");
  }
  const MemberId to = best_successor(peer_side_.peers(), *view, status.member_id);
  if (to == MemberId(0)) {
    return logger_.warn("failed to transfer leadership, no member answers",
                        {{"local-member-id", cluster::to_hex(status.member_id)},
                         {"current-leader-member-id", cluster::to_hex(status.leader)},
                         {"transferee-member-id", cluster::to_hex(to)}});
  }
  std::promise<Status> moved;
  node_->move_leader(to, clock_.monotonic_ns() + kTransferNs, [&](Status outcome) { moved.set_value(std::move(outcome)); });
  const Status outcome = moved.get_future().get();
  if (!outcome) return logger_.warn("leadership transfer failed", {{"local-member-id", cluster::to_hex(status.member_id)}, base::LogField(outcome.error())});
}

// Another member leads already, or none can lead in this one's place.
void Server::skip_transfer(const node::NodeStatus& status, const std::string& why) {
  logger_.info("skipped leadership transfer" + why,
               {{"local-member-id", cluster::to_hex(status.member_id)},
                {"current-leader-member-id", cluster::to_hex(status.leader)}});
}

// Ends the process in the same way as etcd.
void Server::end_removed() {
  node_->on_removed([this](bool is_confirmed) {
    logger_.warn("server error",
                 {{"error", "the member has been permanently removed from the cluster"}});
    logger_.warn("data-dir used by this member must be removed");
    is_removal_confirmed_.store(is_confirmed);
    is_removed_.store(true);
    ::kill(::getpid(), SIGTERM);
  });
}

// An init system would restart a process that exits, and with --join that would undo the removal.
int Server::idle(StopSignal& stop_signal) {
  logger_.warn("this member was removed and idles; restart it to join the cluster again");
  base::Metrics metrics;
  node::export_condition(metrics, [] { return node::Condition::kEmpty; });
  Standby standby(config_, tls_, metrics, logger_);
  if (const Status started = standby.start(); !started)
    logger_.warn("failed to serve metrics", {base::LogField(started.error())});
  return stop_signal.wait();
}

void Server::drain(rpc::Server& server) {
  std::promise<void> drained;
  server.drain(kDrainNs, [&] { drained.set_value(); });
  drained.get_future().wait();
}

}  // namespace

void run(Config config, base::Logger& logger, std::unique_ptr<base::FileSystem> files,
         const std::function<void()>& flush_log) {
  if (const Status read = read_etcdpp_variables(config); !read)
    logger.fatal("discovery failed", {base::LogField(read.error())});
  std::optional<node::Fault> found;
  if (prepare_restart(config, flush_log)) {
    found = {node::Fault::Kind::kDamagedDb, "sigbus",
             "a file that is mapped into memory could not be read, most likely the database: its "
             "disk has failed, or another program has truncated it",
             true};
  }
  Server server(config, logger, std::move(files));
  if (Status opened = server.open(std::move(found)); !opened)
    logger.fatal("discovery failed", {base::LogField(opened.error())});
  StopSignal stop_signal;
  try {
    server.start();
  } catch (const std::system_error& error) {
    logger.fatal("failed to start a thread", {{"error", error.what()}});
  }
  int signal = stop_signal.wait();
  stop_restarting();
  logger.info("received signal; shutting down",
              {{"signal", signal == SIGTERM ? "terminated" : "interrupt"}});
  // With --shrink-on-stop, whatever runs is meant to be a member, so a restart should join again.
  const bool idles = server.is_removal_confirmed() && !config.repair.join.empty() &&
                     !config.lifecycle.shrink_on_stop;
  server.shrink();
  server.stop();
  if (idles) signal = server.idle(stop_signal);
  flush_log();
  // Not by way of destructors: they would wait for look-ups of names, and a dead name service takes a minute.
  if (idles || !server.is_removed()) end_as_stopped(signal);
  ::_exit(0);
}

}  // namespace etcd::server
