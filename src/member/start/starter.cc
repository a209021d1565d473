#include "member/start/starter.h"

#include <algorithm>
#include <utility>

#include "base/plant.h"
#include "datadir/kept_files.h"
#include "datadir/staging.h"
#include "member/start/first_join.h"
#include "member/start/join_plan.h"
#include "member/start/plan.h"
#include "policy/quorum/lone_start.h"

namespace etcd::member {

namespace {

constexpr std::chrono::milliseconds kRoundPause{300};
constexpr std::chrono::seconds kWaitLineInterval{30};
constexpr std::chrono::seconds kLongWait{15};
constexpr std::chrono::seconds kArchiveRefresh{5};
constexpr std::size_t kMaxProbedUrls = 64;

// A restart needs them only to complete an interrupted first start.
std::vector<cluster::InitialMember> configured_members(const Intent& intent) {
  const node::StartOptions& start = intent.node.start;
  if (!intent.is_new || !cluster::check_initial_cluster(start.initial_cluster, start.name))
    return {};
  return start.initial_cluster;
}

}  // namespace

Starter::Starter(Intent intent, std::optional<node::Fault> fault, const Dependencies& with)
    : intent_(std::move(intent)),
      files_(with.files),
      host_(with.host),
      clock_(with.clock),
      logger_(with.logger),
      lock_(with.lock),
      worker_(with.wakeup, with.clock),
      disk_{.fault = std::move(fault)} {
  find_peers(std::nullopt);
  publish_state();
}

std::int64_t Starter::step() {
  const std::int64_t due_ns = worker_.step();
  while (!outcome_ && !expects_answer_ && jobs_.now() >= paused_until_) {
    const Status taken = take_next_step();
    publish_state();
    if (taken) continue;
    end_standby();
    outcome_ = taken;
  }
  return expects_answer_ ? due_ns : std::min(due_ns, paused_until_.count());
}

Status Starter::take_next_step() {
  TRY(inspect());
  return std::visit([this](const auto& step) { return take(step); },
                    plan_start(intent_, disk_, peers_));
}

Status Starter::inspect() {
  if (!lock_ || !lock_->is_current()) {
    if (lock_) start_over();
    TRY_ASSIGN(lock_, datadir::lock(files_, paths_));
  }
  disk_.is_db_locked = !disk_.repair && datadir::is_db_locked(files_, paths_);
  disk_.contents = datadir::inspect(files_, paths_, intent_.node.start.db);
  if (disk_.repair && !had_wal_ && disk_.contents.has_wal) start_over();
  TRY_ASSIGN(disk_.note, policy::read_note(files_, paths_.data));
  disk_.has_order = disk_.repair && policy::has_confirmed_order(files_, paths_.data, clock_);
  disk_.has_space = disk_.repair ? policy::check_space_for_new_member(site_) : Status();
  disk_.now_s = policy::unix_seconds(clock_);
  return {};
}

// A disk was mounted late.
void Starter::start_over() {
  end_repair();
  known_fault_.reset();
}

Status Starter::stand_by() {
  if (std::exchange(is_standing_by_, true)) return {};
  publish_state();
  host_.end_standby();
  return host_.stand_by();
}

void Starter::end_standby() {
  is_standing_by_ = false;
  intake_.cancel();
  host_.end_standby();
}

// A member that restores does not call itself empty, or the others might bootstrap beside it.
void Starter::publish_state() {
  node::MemberState state = needs_db() ? db_repair_->log_state() : node::MemberState();
  if (disk_.repair) state.cluster = disk_.repair->note.cluster;
  if (needs_db()) state.member = disk_.repair->note.member;
  const bool is_empty = !disk_.repair && !is_restoring_ && !disk_.contents.has_data;
  state.condition = is_empty ? node::Condition::kEmpty : node::Condition::kRepairing;
  state.awaits_restore = is_empty && intent_.restores;
  *condition_ = state.condition;
  state.process = intent_.repair.process;
  state.can_repair = intent_.repair.is_enabled;
  const std::lock_guard lock(state_mutex_);
  state_ = std::move(state);
}

node::MemberState Starter::state() const {
  const std::lock_guard lock(state_mutex_);
  return state_;
}

void Starter::pause() {
  peers_.probes.reset();
  paused_until_ = jobs_.now() + kRoundPause;
}

void Starter::log_wait(const step::Wait& wait) {
  const std::string& reason = wait.reason;
  if (reason.empty()) return;
  if (!long_wait_due_) long_wait_due_ = jobs_.now() + kLongWait;
  if (jobs_.now() >= *long_wait_due_) {
    long_wait_due_ = jobs_.now() + kWaitLineInterval;
    base::Logger::Fields fields = {{"reason", reason}};
    if (!wait.remedy.empty()) fields.emplace_back("what-to-do", wait.remedy);
    logger_.error("this member still cannot start", fields);
  }
  if (reason == wait_reason_ && jobs_.now() < wait_logged_ + kWaitLineInterval) return;
  wait_reason_ = reason;
  wait_logged_ = jobs_.now();
  if (disk_.is_db_locked)
    return logger_.warn("waiting for the database's lock", {{"path", paths_.db}});
  if (wait.is_urgent) {
    return logger_.warn("waiting instead of starting a new cluster",
                        {{"reason", reason}, {"what-to-do", wait.remedy}});
  }
  if (!disk_.repair) return logger_.info("waiting to join a cluster", {{"reason", reason}});
  logger_.warn("repair is waiting",
               {{"kind", name_of(disk_.repair->note.pending->kind)}, {"reason", reason}});
}

// A fault that keeps the node from opening is a fact for the next plan.
Status Starter::open(node::NodeOptions options) {
  policy::RepairOptions repair = intent_.repair;
  repair.known_fault = std::exchange(known_fault_, std::nullopt);
  options.start.on_fault = [this](const node::Fault& fault) { disk_.fault = fault; };
  end_standby();
  end_repair();
  Status opened = host_.open_node(std::move(options), std::move(repair));
  if (opened) outcome_ = opened;
  // A tool that has waited for the db may have taken it after inspect().
  const bool has_lost_race =
      !opened && opened.error().code == Errc::kLocked && opened.error().path.starts_with(paths_.db);
  return disk_.fault || has_lost_race ? Status() : opened;
}

// --initial-cluster may be long outdated, so it counts only if the files do not name the members,
// or if a person has rejected those files.
void Starter::find_peers(const std::optional<std::vector<std::string>>& in_files) {
  const policy::RepairOptions& options = intent_.repair;
  const node::StartOptions& start = intent_.node.start;
  urls_ = {options.join.begin(), options.join.end()};
  if (in_files) peers_.urls_in_files = *in_files;
  urls_.insert(peers_.urls_in_files.begin(), peers_.urls_in_files.end());
  if (disk_.repair) {
    const std::vector<std::string>& noted = disk_.repair->note.pending->peers;
    urls_.insert(noted.begin(), noted.end());
  }
  const bool has_consent = disk_.repair && disk_.repair->note.has_consent();
  for (const auto& member : peers_.first_members.value_or(start.initial_cluster)) {
    if ((!in_files || has_consent) && member.name != start.name)
      urls_.insert(member.peer_urls.begin(), member.peer_urls.end());
  }
  for (const std::string& url : options.peer_urls) urls_.erase(url);
  const bool has_sound_log = needs_db() && db_repair_->log_state().has_sound_log;
  peers_.is_alone = urls_.empty() || (in_files && in_files->empty() && has_sound_log);
}

Status Starter::take(const step::Ask& step) {
  std::vector<std::string> urls(urls_.begin(), urls_.end());
  if (step.depth == node::ProbeDepth::kState) TRY(stand_by());
  if (step.depth == node::ProbeDepth::kQuorum) {
    TRY(stand_by());
    const std::vector<std::string>& own = intent_.repair.peer_urls;
    urls.insert(urls.end(), own.begin(), own.end());
  }
  if (!waits_since_) waits_since_ = jobs_.now();
  if (peers_.is_alone) {
    take_probes({}, step.depth);
    return {};
  }
  expects_answer_ = true;
  const auto done = [this, step](Probes probes) { take_probes(std::move(probes), step.depth); };
  node::probe_peers(ask_, urls, step.depth, jobs_.then(done));
  return {};
}

void Starter::take_probes(Probes probes, node::ProbeDepth depth) {
  expects_answer_ = false;
  if (depth == node::ProbeDepth::kQuorum && learn_urls(probes)) return;
  if (depth == node::ProbeDepth::kVersion) {
    log_failed_probes(probes);
    if (first_list(probes) != nullptr && !std::exchange(has_seen_list_, true))
      waits_since_ = jobs_.now();
  }
  for (const node::PeerProbe& probe : probes) {
    if (probe.has_answered && std::ranges::count(intent_.repair.peer_urls, probe.url) > 0)
      peers_.has_reached_itself = true;
  }
  peers_.probes = std::move(probes);
  peers_.resolved.reset();
  peers_.waited = jobs_.now() - *waits_since_;
}

// Returns true if a list names URLs that have not been probed yet.
bool Starter::learn_urls(const Probes& probes) {
  const std::size_t known = urls_.size();
  const std::vector<std::string>& own_urls = intent_.repair.peer_urls;
  for (const node::PeerProbe& probe : probes) {
    if (disk_.repair && !is_of_wanted_cluster(probe, disk_.repair->note, own_urls)) continue;
    for (const cluster::Member& member : probe.members) {
      if (urls_.size() < kMaxProbedUrls)
        urls_.insert(member.peer_urls.begin(), member.peer_urls.end());
    }
  }
  for (const std::string& url : own_urls) urls_.erase(url);
  return urls_.size() > known;
}

void Starter::log_failed_probes(const Probes& probes) {
  for (const node::PeerProbe& probe : probes) {
    if (probe.members.empty()) {
      logger_.warn("failed to get cluster response",
                   {{"address", probe.url + "/members"}, {"error", probe.failure}});
    }
    if (probe.is_compatible()) continue;
    const MemberId id = probe.self() != nullptr ? probe.self()->id : MemberId(0);
    logger_.warn(*probe.version < cluster::kServerVersion
                     ? "cluster version of remote member is not compatible; too low"
                     : "cluster version of remote member is not compatible; too high",
                 {{"remote-member-id", cluster::to_hex(id)},
                  {"remote-member-cluster-version", cluster::to_string(*probe.version)}});
  }
}

Status Starter::take(const step::Open& /*step*/) {
  node::NodeOptions options = intent_.node;
  options.start.initial_cluster = configured_members(intent_);
  if (intent_.restores && !is_restoring_)
    logger_.info("ignoring --restore-from, since this member has data");
  return open(std::move(options));
}

Status Starter::take(const step::Bootstrap& /*step*/) {
  if (PLANTED(repair_founds_a_cluster))
    TRY(datadir::KeptFiles(files_, paths_).set_aside(*Repair().permit_for_new_id(), 0));
  node::NodeOptions options = intent_.node;
  if (peers_.first_members) options.start.initial_cluster = *peers_.first_members;
  return open(std::move(options));
}

// A current list has shown that no retired id is a member, so the cluster needs none of the files.
Status Starter::take(const step::Join& step) {
  if (disk_.repair) TRY(set_files_aside());
  node::NodeOptions options = intent_.node;
  options.start.join = step.cluster;
  return open(std::move(options));
}

Status Starter::take(const step::Refuse& step) {
  if (step.keeps_id) TRY(withdraw());
  const bool is_at_limit = step.error.code == Errc::kTooManyRequests;
  logger_.error(is_at_limit ? "too many repairs" : "bootstrap failed",
                {base::LogField(step.error)});
  return fail(step.error);
}

Status Starter::take(const step::Wait& step) {
  log_wait(step);
  pause();
  if (archive_inspected_ && jobs_.now() >= *archive_inspected_ + kArchiveRefresh)
    peers_.archive.reset();
  return {};
}

Status Starter::take(const step::FindMembers& /*step*/) {
  auto members = host_.find_first_members();
  if (!members) return take(step::Refuse{members.error()});
  peers_.first_members = std::move(*members);
  if (peers_.archive && !peers_.archive->is_empty) peers_.archive.reset();  // The id may be new.
  peers_.probes.reset();
  find_peers(std::nullopt);
  return {};
}

Status Starter::take(const step::ResolveHosts& step) {
  peers_.resolved = match_resolved(*peers_.first_members, *step.list, intent_.node.start.name,
                                   host_.resolver(step.waits_for_dns));
  return {};
}

Status Starter::take(const step::InspectArchive& /*step*/) {
  TRY(stand_by());
  // A storage that hangs gives no reason for a long time.
  if (!archive_inspected_) logger_.info("this member has no data; waiting for the archive's list");
  const node::StartOptions& start = intent_.node.start;
  const auto founding = cluster::bootstrap(peers_.first_members.value_or(start.initial_cluster),
                                           start.initial_cluster_token, start.name);
  TRY_ASSIGN(peers_.archive, host_.inspect_archive(founding ? founding->cluster_id : ClusterId(0)));
  archive_inspected_ = jobs_.now();
  peers_.probes.reset();
  return {};
}

Status Starter::take(const step::FinishRestore& /*step*/) {
  const auto kept = datadir::Staging::resume(files_, paths_);
  if (!kept)
    return fail(Errc::kInvalid, "cannot finish an interrupted restore: " + describe(kept.error()));
  std::vector<std::string> paths;
  for (const datadir::Kept& one : *kept) paths.push_back(one.aside);
  logger_.warn("finished an interrupted restore", {{"kept-files", paths}});
  return {};
}

Status Starter::take(const step::RestoreAsRequested& /*step*/) {
  is_restoring_ = true;
  publish_state();
  TRY(stand_by());
  const Status restored = host_.restore_as_requested(*lock_);
  if (lock_->is_current()) return restored;
  is_restoring_ = false;
  return {};  // A disk was mounted meanwhile.
}

}  // namespace etcd::member
