#include "member/member.h"

#include <algorithm>
#include <chrono>
#include <future>
#include <utility>

#include "api/auth/passwords.h"
#include "api/auth/tokens.h"
#include "api/metrics/memory_metrics.h"
#include "base/go_text.h"
#include "config/build_info.h"
#include "config/validate.h"
#include "datadir/contents.h"
#include "datadir/staging.h"
#include "member/corruption_at_start.h"
#include "member/forward_proxies.h"
#include "member/intent.h"
#include "member/lifecycle/shrink_on_stop.h"
#include "member/lifecycle/wanted_members.h"
#include "member/older_peers.h"
#include "member/real_host.h"
#include "member/room_options.h"
#include "member/serving_lines.h"
#include "member/sparse_files.h"
#include "member/startup.h"
#include "member/witness_side.h"
#include "policy/caretaker.h"

namespace etcd::member {

namespace {

constexpr std::int64_t kDrainNs = 2'000'000'000;
constexpr std::int64_t kTransferNs = 2'000'000'000;

void drain(rpc::Server& server) {
  std::promise<void> drained;
  server.drain(kDrainNs, [&] { drained.set_value(); });
  drained.get_future().wait();
}

}  // namespace

Member::Member(const Config& config, Process process)
    : config_(config), process_(std::move(process)) {
  const unsigned cores = base::usable_cores();
  const std::int64_t budget_bytes = process_.memory->total();
  for (std::size_t i = 0; i < io_thread_count(cores, budget_bytes); ++i) {
    io_.push_back(std::make_unique<LoopThread>("io-" + std::to_string(i), clock_));
    io_loops_.push_back(&io_.back()->loop());
  }
  for (std::size_t i = 0; i < computing_thread_count(cores) && listens_with_tls(config); ++i) {
    handshakes_.push_back(
        std::make_unique<LoopThread>("tls-" + std::to_string(i), clock_, Share::kHalf));
    handshake_loops_.push_back(&handshakes_.back()->loop());
  }
  logger_.on_fatal([this] {
    has_failed_ = true;
    end(End::kFailed);
    throw FatalError();
  });
}

Member::~Member() {
  stop();
  logger_.on_fatal({});
}

void Member::end(End why) {
  for (End known = end_; known < why && !end_.compare_exchange_weak(known, why);) {
  }
  process_.on_end(why);
}

Status Member::check_data_directory() {
  const datadir::Paths paths = paths_of(config_);
  // exists() is also true if the directory may not be entered, which has its own message.
  if (files_.file_size(paths.restore_marker()) && !datadir::Staging::can_resume(files_, paths))
    return fail(datadir::broken_restore_error(paths));
  return explain_read_only(inspect_data_dir(config_, files_, logger_), paths);
}

Status Member::open() {
  try {
    return explain_read_only(open_parts(), paths_of(config_));
  } catch (const FatalError&) {
    return fail(Errc::kIo, "the member has failed");
  }
}

void Member::cancel() {
  is_canceled_ = true;
  start_wakeup_.notify();
}

Status Member::open_parts() {
  TRY_ASSIGN(lock_, datadir::lock(files_, paths_of(config_)));
  const bool has_wal = wal::exists(files_, paths_of(config_).wal);
  TRY(check_listen_urls(config_.member));
  log_ports(config_.member, logger_);
  TRY_ASSIGN(tls_, open_tls(config_, files_, metrics_, clock_, logger_));
  peer_side_.use_tls(tls_);
  const auto proxies = rpc::ProxyChoice::from_environment();
  TRY(check_forward_proxies(proxies, config_, logger_));
  peer_side_.use_proxies(proxies);
  log_summary(config_, has_wal, logger_);
  config::add_build_info(metrics_);
  api::export_memory(process_.memory, metrics_);
  TRY_ASSIGN(traces_, TraceExporter::open(config_.monitoring, metrics_, logger_));
  TRY_ASSIGN(request_log_, RequestLog::open(config_, files_, metrics_, clock_));
  std::string root_password;
  if (const std::string& path = config_.lifecycle.root_password_file; !path.empty()) {
    TRY_ASSIGN(root_password, read_root_password(files_, path));
    if (base::trimmed(root_password) != root_password) {
      logger_.warn(
          "the password in --root-password-file begins or ends with a space or a tab, "
          "which is a part of the password",
          {{"path", path}});
    }
  }
  if (!has_wal) TRY(check_ports_are_free(config_));
  TRY(check_forced_start(config_, files_));
  TRY(run_starter());
  TRY(open_api());
  open_lifecycle(std::move(root_password));
  // A port that another process has ends the start, before this member takes part in anything.
  TRY(listen_for_clients());
  TRY(listen_for_members());
  return listen_for_monitors();
}

Status Member::run_starter() {
  TRY_ASSIGN(Intent intent, intent_of(config_, files_, metrics_, logger_));
  const std::int64_t timeout_ns = intent.node.limits.timeout_ns;
  bool had_wal = false;
  const auto open = [&](node::NodeOptions options, policy::RepairOptions repair) {
    had_wal = wal::exists(files_, options.start.paths().wal);
    return open_node(std::move(options), std::move(repair));
  };
  RealHost host({config_, tls_, files_, metrics_, logger_, open});
  base::RunningClock clock(base::system_clock());
  Starter starter(std::move(intent), process_.fault,
                  {files_, lock_, host, start_wakeup_, clock, logger_});
  host.serve(starter);
  policy::export_condition(metrics_, [this, condition = starter.condition()] {
    return node_ ? node_->integrity().condition() : condition->load();
  });
  for (std::int64_t due_ns = 0; !starter.outcome() && !is_canceled_; due_ns = starter.step()) {
    const std::chrono::nanoseconds tick = base::RunningClock::kTick;
    start_wakeup_.wait(std::min(due_ns - clock.monotonic_ns(), tick.count()));
    clock.tick();
  }
  Status opened = starter.outcome().value_or(fail(Errc::kCanceled, "the start was canceled"));
  if (opened) opened = check_older_peers(*node_, std::bind_front(&RealHost::ask, &host));
  if (opened) {
    log_quota(config_.member.quota_backend_bytes, logger_);
    log_request_limit(config_.member.max_request_bytes, logger_);
    log_member_starts(node_->status(), node_->cluster()->cluster_version, logger_);
  }
  if (opened && had_wal && config_.features.enabled("InitialCorruptCheck")) {
    opened = check_corruption_at_start(*node_, timeout_ns, std::bind_front(&RealHost::ask, &host),
                                       logger_);
  }
  host.end_standby();
  return opened;
}

Status Member::open_node(node::NodeOptions options, policy::RepairOptions repair) {
  if (!archive_) {
    TRY_ASSIGN(archive_, ArchiveSide::open(config_, files_, metrics_, clock_, logger_));
  }
  options.apply.archive = archive_.get();
  node::use_budget(options, process_.memory);
  volumes_.emplace(paths_of(config_), files_, clock_).configure(options);
  if (config_.repair.checksums == "warn")
    options.start.db.on_mismatch = bolt::log_mismatches(logger_);
  options.transport = &peer_side_.peers();
  options.active_since_ns = [this](MemberId id) { return peer_side_.peers().active_since_ns(id); };
  options.ask_versions = std::bind_front(&PeerSide::ask_versions, &peer_side_);
  options.ask_peer = std::bind_front(&PeerSide::ask, &peer_side_);
  repair.restart_for_recovery = [this] { end(End::kNeedsRestart); };
  if (repair.is_enabled) repair.restart = repair.restart_for_recovery;
  const node::NodeWakeups wakeups{write_.wakeup(), write_.wakeup(), disk_.wakeup(), flush_.wakeup(),
                                  work_.wakeup()};
  process_.watch_mapped_files(repair.is_enabled);
  auto opened = policy::ManagedNode::open(
      options, std::move(repair),
      {choose_node_files(), wakeups, [this] { on_published(); }, clock_, logger_});
  if (!opened) process_.watch_mapped_files(false);
  TRY_ASSIGN(managed_, std::move(opened));
  node_ = &managed_->node();
  allocate_sparse_files(files_, paths_of(config_), logger_);
  return {};
}

base::FileSystem& Member::choose_node_files() {
  const bool skips_syncs = config_.maintenance.unsafe_no_fsync;
  metrics_
      .gauge("etcdpp_unsafe_no_fsync", "Whether --unsafe-no-fsync is set. 1 if so, 0 otherwise.")
      .set(skips_syncs ? 1 : 0);
  if (!skips_syncs) return files_;
  logger_.warn(
      "--unsafe-no-fsync is set; a power cut can lose acknowledged writes and damage the data "
      "directory");
  return unsynced_files_;
}

Status Member::open_api() {
  api::Options options = api_options(config_);
  options.read_elsewhere = [this](node::Job job) { read_.push(std::move(job)); };
  options.read_threads = read_.size();
  options.page_in_elsewhere = [this](node::Job job) { page_in_.push(std::move(job)); };
  options.hash_elsewhere = [this](node::Job job) { hash_.push(std::move(job)); };
  options.verify_elsewhere = [this](node::Job job) { verifier_.inbox().push(std::move(job)); };
  TRY_ASSIGN(const api::Tokens::Options tokens, token_options(config_.security));
  TRY_ASSIGN(options.tokens, api::Tokens::open(tokens, {metrics_, clock_, logger_, &files_}));
  options.peers = peer_side_.access();
  options.tls_uses = uses_of(tls_, config_);
  options.pprof = process_.pprof;
  if (request_log_) {
    options.log_request = std::bind_front(&RequestLog::add, request_log_.get());
    options.search_request_log = std::bind_front(&RequestLog::search, request_log_.get());
  }
  if (traces_) options.tracer = &traces_->tracer();
  api_ =
      std::make_unique<api::Api>(*node_, std::move(options), io_loops_, metrics_, clock_, logger_);
  api_->register_services(services_);
  return {};
}

void Member::open_lifecycle(std::string root_password) {
  if (!root_password.empty()) {
    const int cost = api::usable_bcrypt_cost(api_options(config_).bcrypt_cost, base::null_logger());
    root_user_.emplace(*node_, verifier_, RootUser::Options{std::move(root_password), cost},
                       logger_);
  }
  if (config_.repair.join.empty()) return;
  peer_scheme_.emplace(*node_, verifier_,
                       base::to_strings(config_.cluster.initial_advertise_peer_urls), logger_);
}

void Member::start() {
  write_.add([this](std::int64_t now_ns) {
    page_faults_.step(*node_, std::chrono::nanoseconds(now_ns));
    return node_->step_replica(now_ns);
  });
  write_.add([this](std::int64_t now_ns) { return node_->step_apply(now_ns); });
  disk_gauges_.emplace(*volumes_, metrics_, clock_).measure_volumes();
  disk_.add([this](std::int64_t) {
    return disk_gauges_->time_wal_step([this] { return node_->step_disk(); });
  });
  flush_.add([this](std::int64_t) { return node_->step_flush(); });
  work_.add([this](std::int64_t) { return node_->step_worker(); });
  work_.add([this](std::int64_t now_ns) { return descriptors_.step(now_ns); });
  work_.add([this](std::int64_t now_ns) { return look_at_files(now_ns); });
  verify_.add([this](std::int64_t) { return verifier_.step(); });
  clock_.start();
  LoopThread& peers = peer_side_.start(*managed_);
  if (archive_) archive_->start(*node_);
  for (auto& io : io_) io->start();
  for (auto& handshakes : handshakes_) handshakes->start();
  work_.start();
  read_.start();
  page_in_.start();
  hash_.start();
  verify_.start();
  if (monitors_ && tls_.clients) names_.start();
  if (request_log_) request_log_->start();
  if (traces_) traces_->start();
  flush_.start();
  disk_.start();
  write_.start(peers);
  is_running_ = true;
  log_serving(config_, node_->status().member_id, logger_);
}

// Keeps the metrics of the volumes and of the certificates up to date.
std::int64_t Member::look_at_files(std::int64_t now_ns) {
  constexpr std::chrono::nanoseconds kInterval = std::chrono::seconds(2);
  if (now_ns < next_file_look_ns_) return next_file_look_ns_;
  disk_gauges_->measure_volumes();
  reload_changed_files(tls_);
  return next_file_look_ns_ = now_ns + kInterval.count();
}

// With --root-password-file, no client is served before authentication is enabled.
void Member::on_published() {
  const auto serve = [this] { io_.front()->loop().post([this] { serve_clients(); }); };
  if (node_->integrity().is_fenced()) return serve();  // It serves no data.
  verifier_.inbox().push([this, serve] {
    if (peer_scheme_) peer_scheme_->begin();
    if (root_user_) root_user_->begin(serve);
  });
  if (config_.lifecycle.root_password_file.empty()) serve();
}

void Member::on_removed() {
  managed_->on_removed([this](bool is_confirmed) {
    logger_.warn("server error",
                 {{"error", "the member has been permanently removed from the cluster"}});
    logger_.warn("data-dir used by this member must be removed");
    is_removal_confirmed_ = is_confirmed;
    is_removed_ = true;
    end(End::kRemoved);
  });
}

End Member::stop() {
  if (!std::exchange(is_running_, false)) return end_;
  if (config_.lifecycle.shrink_on_stop && end_ <= End::kRemoved) {
    ShrinkOnStop({*node_, std::bind_front(&PeerSide::ask, &peer_side_), peer_side_.peers(),
                  peer_side_.loop(), stopping_, is_removed_, clock_, logger_})
        .run(read_wanted_list(config_, files_));
  }
  stop_parts();
  lock_.reset();
  return end_;
}

void Member::stop_parts() {
  const base::Logger::Fields fields = {
      {"name", config_.member.name},
      {"data-dir", config_.member.data_dir},
      {"advertise-peer-urls", base::to_strings(config_.cluster.initial_advertise_peer_urls)},
      {"advertise-client-urls", base::to_strings(config_.cluster.advertise_client_urls)}};
  logger_.info("closing etcd server", fields);
  if (end_ == End::kStopped) pair_before_stop(*managed_);
  if (!has_failed_) transfer_leadership();
  api_->stop();
  drain(*clients_);
  if (monitors_) drain(*monitors_);
  if (archive_) archive_->stop();
  write_.stop();
  disk_.stop();
  node_->stop_waiting();
  flush_.stop();
  work_.stop();
  read_.stop();
  page_in_.stop();
  hash_.stop();
  verify_.stop();
  if (request_log_) request_log_->stop_searching();
  peer_side_.stop();
  name_checks_->stop();
  for (auto& handshakes : handshakes_) handshakes->stop();
  for (auto& io : io_) io->stop();
  // The node answers all callers that still wait. So their services must still exist, and this
  // thread runs their loops.
  try {
    if (!has_failed_) node_->close();
  } catch (const FatalError&) {  // NOLINT(bugprone-empty-catch): end() has noted it
  }
  if (archive_ && !has_failed_) archive_->finish();
  for (auto& io : io_) io->loop().run_once(0);
  monitors_.reset();
  clients_.reset();
  peer_side_.close();
  api_.reset();
  root_user_.reset();
  node_ = nullptr;
  managed_.reset();  // it clears away what it has prepared in the WAL's folder
  if (request_log_) request_log_->stop(std::chrono::seconds(2));
  if (traces_) traces_->stop();
  if (config_.maintenance.unsafe_no_fsync) sync_node_files();
  logger_.info("closed etcd server", fields);
}

// So the other members need no election, which would begin with a wait.
void Member::transfer_leadership() {
  const node::NodeStatus status = node_->status();
  if (status.leader != status.member_id)
    return skip_transfer(status, "; local server is not leader");
  const auto view = node_->cluster();
  if (std::ranges::count_if(
          view->members, [](const cluster::Member& member) { return !member.is_learner; }) == 1) {
    return skip_transfer(status, " for single voting member cluster");
  }
  std::promise<MemberId> best;
  node_->rank_successors([&](const std::vector<MemberId>& ranked) {
    best.set_value(ranked.empty() ? MemberId(0) : ranked.front());
  });
  const MemberId to = best.get_future().get();
  if (to == MemberId(0)) {
    return logger_.warn("failed to transfer leadership, no member answers",
                        {{"local-member-id", cluster::to_hex(status.member_id)}});
  }
  std::promise<Status> moved;
  node_->move_leader(to, clock_.monotonic_ns() + kTransferNs,
                     [&](Status outcome) { moved.set_value(std::move(outcome)); });
  const Status outcome = moved.get_future().get();
  if (!outcome)
    return logger_.warn(
        "leadership transfer failed",
        {{"local-member-id", cluster::to_hex(status.member_id)}, base::LogField(outcome.error())});
}

// Another member leads already, or none can lead in this one's place.
void Member::skip_transfer(const node::NodeStatus& status, const std::string& why) {
  logger_.info("skipped leadership transfer" + why,
               {{"local-member-id", cluster::to_hex(status.member_id)},
                {"current-leader-member-id", cluster::to_hex(status.leader)}});
}

void Member::sync_node_files() {
  const datadir::Paths paths = paths_of(config_);
  Status synced = unsynced_files_.sync_tree(paths.member);
  if (synced && paths.has_wal_dir) synced = unsynced_files_.sync_tree(paths.wal);
  if (synced) return;
  try {
    logger_.fatal("failed to sync the data directory", {base::LogField(synced.error())});
  } catch (const FatalError&) {  // NOLINT(bugprone-empty-catch): end() has noted it
  }
}

// With --shrink-on-stop, whatever runs is meant to be a member, so a restart should join again.
bool Member::idle_if_removed() {
  if (!is_removal_confirmed_ || config_.repair.join.empty() || config_.lifecycle.shrink_on_stop)
    return false;
  if (config_.repair.remove_absent_after > Duration(0)) {
    logger_.warn("this member was removed and idles; restart it to join the cluster again");
  } else {
    logger_.warn("this member was removed and idles; to add it again, run 'etcdutl rejoin --yes'");
  }
  policy::export_condition(idle_metrics_, [] { return node::Condition::kEmpty; });
  if (const Status served = idle_.emplace(config_, tls_, idle_metrics_, logger_).serve_monitors();
      !served)
    logger_.warn("failed to serve metrics", {base::LogField(served.error())});
  return true;
}

bool Member::has_consent_to_rejoin() const {
  const auto note = policy::read_note(files_, paths_of(config_).data);
  return note && note->has_consent();
}

}  // namespace etcd::member
