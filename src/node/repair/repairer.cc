#include "node/repair/repairer.h"

#include <algorithm>
#include <utility>

#include "base/new_folders.h"
#include "node/repair/lone_start.h"

namespace etcd::node {

namespace {

constexpr std::chrono::milliseconds kRoundPause{300};
constexpr std::chrono::seconds kWaitLineInterval{30};
constexpr std::size_t kMaxProbedUrls = 64;

}  // namespace

Repairer::Repairer(const RepairSite& site, RepairNote note, Worker& worker, AskPeer ask)
    : site_(site),
      note_(std::move(note)),
      jobs_(worker),
      ask_(std::move(ask)),
      folder_(site.files, site.start),
      intake_(site.files, site.start, site.clock),
      rng_(site.options.process) {
  state_ = {.cluster = note_.cluster,
            .member = needs_db() ? note_.member : MemberId(0),
            .condition = note_.pending ? Condition::kRepairing : Condition::kEmpty,
            .process = site.options.process,
            .can_repair = site.options.is_enabled};
}

// `etcdutl recover` on another member has to know how far this log reaches.
Status Repairer::read_files() {
  if (needs_db()) TRY(base::make_durable_folder(site_.files, folder_.snap()));
  // This fails if another process has the db open.
  if (site_.files.exists(folder_.snap()))
    TRY(remove_unfinished_files(site_.files, folder_.snap(), site_.logger));
  had_log_ = folder_.has_log();
  const auto log = folder_.read_log();
  if (!log && log.error().code != Errc::kCorrupt) return fail(log.error());
  if (log && needs_db()) {
    const std::vector<raft::Entry>& entries = log->opened.entries;
    snapshot_index_ = log->snapshot.index;
    commit_index_ = log->opened.hard_state.commit;
    const std::lock_guard lock(state_mutex_);
    state_.has_sound_log = true;
    state_.term = log->opened.hard_state.term;
    state_.last_index = entries.empty() ? log->snapshot.index : entries.back().index;
    state_.last_term = entries.empty() ? log->snapshot.term : entries.back().term;
  }
  if (log && log->is_learner(note_.member)) note_.promotes = false;
  find_peers(folder_.other_members(note_.member, log ? &*log : nullptr));
  return needs_db() ? Status() : read_own_state();
}

// --initial-cluster may be long outdated, so it counts only if the files do not name the members,
// or if a person has rejected those files.
void Repairer::find_peers(const std::optional<std::vector<std::string>>& in_files) {
  const RepairOptions& options = site_.options;
  if (in_files) peers_in_files_ = *in_files;
  urls_.insert(peers_in_files_.begin(), peers_in_files_.end());
  const bool is_alone_by_log = in_files && in_files->empty() && state_.has_sound_log;
  urls_.insert(options.join.begin(), options.join.end());
  if (note_.pending) urls_.insert(note_.pending->peers.begin(), note_.pending->peers.end());
  for (const cluster::InitialMember& member : site_.start.initial_cluster) {
    if ((!in_files || note_.has_consent()) && member.name != site_.start.name)
      urls_.insert(member.peer_urls.begin(), member.peer_urls.end());
  }
  for (const std::string& url : options.peer_urls) urls_.erase(url);
  is_alone_ = is_alone_by_log || urls_.empty();
}

MemberState Repairer::state() const {
  const std::lock_guard lock(state_mutex_);
  return state_;
}

void Repairer::begin(Done done) {
  done_ = std::move(done);
  jobs_.post([this] {
    begun_ = jobs_.now();
    if (note_.pending) {
      site_.logger.warn("repair is starting", {{"kind", name_of(note_.pending->kind)},
                                               {"finder", note_.pending->fault.finder},
                                               {"reason", note_.pending->fault.detail}});
    }
    // read_files() would remove the db that the running member has made ready.
    if (needs_db() && !note_.pending->source.empty() && site_.files.exists(folder_.new_db())) {
      source_url_ = note_.pending->source;
      if (const Status taken = take_new_db({}, OldDb::kExpendable); !taken)
        end(fail(taken.error()));
      if (!done_) return;
    }
    if (const Status read = read_files(); !read) return end(fail(read.error()));
    begin_round();
  });
}

void Repairer::begin_round() {
  // `etcdutl recover` may order a removed member to continue alone, under its old id.
  if (note_.pending && note_.pending->fault.finder == kFoundRemoved &&
      has_confirmed_order(site_.files, site_.start.data_folder, site_.clock)) {
    if (const Status saved = withdraw(); !saved) return end(fail(saved.error()));
    return end(RepairOutcome());
  }
  if (needs_db() && intake_.is_busy()) return next_round();
  if (const auto received = intake_.take()) {
    if (const Status taken = take_new_db(*received, OldDb::kKeptForGood); !taken)
      end(fail(taken.error()));
    if (!done_) return;
  }
  std::vector<std::string> urls;
  if (!is_alone_) {
    urls.assign(urls_.begin(), urls_.end());
    urls.insert(urls.end(), site_.options.peer_urls.begin(), site_.options.peer_urls.end());
  }
  probe_peers(ask_, urls, jobs_.then([this](const Probes& probes) { continue_round(probes); }));
}

// Returns true if a list names URLs that have not been probed yet.
bool Repairer::learn_urls(const Probes& probes) {
  const std::size_t known = urls_.size();
  for (const PeerProbe& probe : probes) {
    if (note_.cluster != ClusterId(0) && probe.cluster != note_.cluster) continue;
    for (const cluster::Member& member : probe.members) {
      if (urls_.size() < kMaxProbedUrls)
        urls_.insert(member.peer_urls.begin(), member.peer_urls.end());
    }
  }
  for (const std::string& url : site_.options.peer_urls) urls_.erase(url);
  return urls_.size() > known;
}

void Repairer::continue_round(const Probes& probes) {
  if (!had_log_ && folder_.has_log()) return end(RepairOutcome{.starts_over = true});
  if (learn_urls(probes)) return begin_round();
  const Status stepped = needs_db() ? step_to_new_db(probes) : step_to_new_member(probes);
  if (!stepped) return end(fail(stepped.error()));
  next_round();
}

void Repairer::next_round() {
  jobs_.after(kRoundPause, [this] { begin_round(); });
}

void Repairer::wait(const std::string& reason) {
  if (reason == wait_reason_ && jobs_.now() < wait_logged_ + kWaitLineInterval) return;
  wait_reason_ = reason;
  wait_logged_ = jobs_.now();
  if (!note_.pending) return site_.logger.info("waiting to join a cluster", {{"reason", reason}});
  site_.logger.warn("repair is waiting",
                    {{"kind", name_of(note_.pending->kind)}, {"reason", reason}});
}

void Repairer::end(Result<RepairOutcome> outcome) {
  jobs_.stop();
  intake_.cancel();
  std::exchange(done_, nullptr)(std::move(outcome));
}

Status Repairer::save_note() {
  if (note_.pending && !needs_db()) note_.pending->peers.assign(urls_.begin(), urls_.end());
  return write_note(site_.files, site_.start.data_folder, note_);
}

// The week of the kept files begins when they are moved, however long the repair has waited.
Status Repairer::prepare_to_keep_files() {
  if (!site_.files.exists(folder_.kept_path(note_.pending->since_s)))
    note_.pending->since_s = unix_seconds(site_.clock);
  return save_note();
}

Result<std::unique_ptr<SnapshotReceiver>> Repairer::begin_receiving(
    const raft::SnapshotMetadata& metadata) {
  return intake_.begin_receiving(metadata);
}

}  // namespace etcd::node
