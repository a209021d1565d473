// The steps of a Repairer whose member has no usable log.
#include <algorithm>
#include <utility>

#include "apply/snapshot.h"
#include "base/plant.h"
#include "node/repair/containment.h"
#include "node/repair/repairer.h"
#include "raft/codec.h"
#include "raft/message_codec.h"

namespace etcd::node {

namespace {

// One lost answer must not pass for a history that cannot be compared.
constexpr int kMaxComparisons = 3;

}  // namespace

Status Repairer::step_to_new_member(const Probes& probes) {
  if (is_alone_) return step_alone();
  if (site_.options.join.empty() && !note_.has_consent()) {
    if (note_.pending) return fail(Errc::kCorrupt, note_.pending->fault.detail);
    end(RepairOutcome());
    return {};
  }
  const auto list = std::ranges::find_if(probes, [&](const PeerProbe& probe) {
    return probe.is_current && (note_.cluster == ClusterId(0) || probe.cluster == note_.cluster);
  });
  if (own_hash_ && list != probes.end()) {
    compare_histories(*list);
    return {};
  }
  return std::visit([this](const auto& step) { return take(step); },
                    plan_join(join_facts(), probes));
}

// The db may be sound though the WAL is not. A removal has been examined before the restart.
Status Repairer::read_own_state() {
  if (!note_.pending || note_.has_consent() || note_.pending->fault.finder == kFoundRemoved ||
      is_alone_ || PLANTED(a_short_log_counts_as_damaged))
    return {};
  auto own = SoundDb::open(site_.files, apply::db_path(folder_.snap()), site_.start.db);
  if (!own || !own->has_keys()) return {};
  if (own->is_just_restored()) return keep_data("the database has just been restored");
  if (const auto hash = own->hash()) own_hash_ = *hash;
  return {};
}

void Repairer::compare_histories(const PeerProbe& list) {
  if (std::exchange(is_comparing_, true)) return;
  ask_containment(ask_, list.url, *own_hash_, jobs_.then([this, url = list.url](Containment found) {
    is_comparing_ = false;
    if (found == Containment::kUnknown && ++comparisons_ < kMaxComparisons) return;
    own_hash_.reset();
    if (found != Containment::kRefuted) return;
    end(fail(keep_data("the history of " + url + " lacks writes that the database has").error()));
  }));
}

Status Repairer::keep_data(const std::string& reason) const {
  return fail(Errc::kCorrupt, note_.pending->fault.detail + " (not repairing it, since " + reason +
                                  "); put the WAL back, or " + std::string(kChoices));
}

// The log is sound and no removal has been proposed, so the member may keep its id.
Status Repairer::withdraw() {
  std::erase(note_.retired, note_.member);
  note_.pending.reset();
  return save_note();
}

// Only the archive can help a member that knows of no other.
Status Repairer::step_alone() {
  if (note_.has_consent()) {
    return fail(Errc::kInvalid, note_.pending->fault.detail +
                                    ", but it knows of no other member; set --join, or remove " +
                                    note_path(site_.start.data_folder) + " to keep the data");
  }
  Status restored = fail(Errc::kNotExist, "there is no other member");
  if (site_.options.restore_from_archive) restored = site_.options.restore_from_archive();
  if (restored) {
    repair_counter(site_.options, RepairKind::kNewMember, "restored").add();
    RepairNote fresh;
    fresh.repaired_s = note_.repaired_s;
    fresh.begin(RepairKind::kNewMember, {}, 0);
    fresh.finish(unix_seconds(site_.clock));
    TRY(write_note(site_.files, site_.start.data_folder, fresh));
  } else if (note_.pending) {
    return fail(Errc::kCorrupt, note_.pending->fault.detail +
                                    " (cannot repair it: " + describe(restored.error()) + ")");
  } else if (restored.error().code != Errc::kNotExist) {
    return restored;
  }
  end(RepairOutcome());
  return {};
}

JoinFacts Repairer::join_facts() const {
  const StartOptions& start = site_.start;
  JoinFacts facts{.peer_urls = site_.options.peer_urls,
                  .process = site_.options.process,
                  .note = note_,
                  .max_learners = start.machine.max_learners,
                  .may_replace = site_.options.is_enabled || note_.has_consent(),
                  .peers_in_files = peers_in_files_};
  if (!site_.options.may_found) return facts;
  auto founding =
      cluster::bootstrap(start.initial_cluster, start.initial_cluster_token, start.name);
  if (founding) facts.founding = std::move(*founding);
  facts.token = start.initial_cluster_token;
  return facts;
}

Status Repairer::take(const join::Wait& step) {
  wait(step.reason);
  return {};
}

Status Repairer::take(const join::Refuse& step) {
  const std::string fault = note_.pending ? note_.pending->fault.detail + "; " : "";
  if (note_.pending && note_.pending->fault.finder == kFoundRemoved && folder_.has_log())
    TRY(withdraw());
  return fail(Errc::kInvalid, fault + step.reason);
}

Status Repairer::take(const join::Found& /*step*/) {
  if (PLANTED(repair_founds_a_cluster)) TRY(folder_.set_aside(0));
  end(RepairOutcome());
  return {};
}

// The removal may commit at any time after it is proposed, so the id is retired first.
Status Repairer::take(const join::Remove& step) {
  if (!note_.pending) {
    note_.member = step.id;
    note_.begin(RepairKind::kNewMember,
                {Fault::Kind::kDamagedLog, std::string(kFoundEmpty), "the data directory is empty"},
                unix_seconds(site_.clock));
    const std::lock_guard lock(state_mutex_);
    state_.condition = Condition::kRepairing;
  }
  note_.cluster = step.via->cluster;
  note_.retire(step.id);
  const auto removed = std::ranges::find(step.via->members, step.id, &cluster::Member::id);
  if (step.id == note_.member && removed->is_learner) note_.promotes = false;
  note_.pending->is_id_unknown = false;
  TRY(save_note());
  if (PLANTED(drops_its_files_before_the_removal)) TRY(folder_.set_aside(note_.pending->since_s));
  wait("the removal of member " + cluster::to_hex(step.id));
  propose({.type = raft::ConfChangeType::kRemoveNode, .node_id = step.id, .context = {}},
          *step.via);
  return {};
}

// The new id need not be stored: after a crash it is found in the list, and has never been used.
Status Repairer::take(const join::AddLearner& step) {
  if (note_.pending) {
    note_.pending->is_id_unknown = false;
    TRY(save_note());
  }
  wait("the addition of this member as a learner");
  candidate_id_ = MemberId(rng_.next() | 1);
  const cluster::Member learner{
      .id = candidate_id_, .peer_urls = site_.options.peer_urls, .is_learner = true};
  propose({.type = raft::ConfChangeType::kAddLearnerNode,
           .node_id = learner.id,
           .context = base::SharedBytes(cluster::member_json(learner))},
          *step.via);
  return {};
}

// A current list has shown that no retired id is a member, so the cluster needs none of the files.
Status Repairer::take(const join::TakeId& step) {
  if (note_.pending) {
    TRY(prepare_to_keep_files());
    TRY(folder_.set_aside(note_.pending->since_s));
  }
  end(RepairOutcome{.join = step.cluster});
  return {};
}

// It is an ordinary forwarded proposal, which any member passes on to its leader. The next round
// shows its outcome.
void Repairer::propose(const raft::ConfChange& change, const PeerProbe& via) {
  if (candidate_id_ == MemberId(0)) candidate_id_ = MemberId(rng_.next() | 1);
  std::string data;
  raft::encode(change, data);
  const raft::Proposal proposal{
      {{.type = raft::EntryType::kConfChange, .data = base::SharedBytes(std::move(data))}}};
  base::Rope body;
  raft::encode({.from = candidate_id_, .to = via.self()->id, .term = {}, .body = proposal}, body);
  ask_({.urls = {via.url},
        .method = "POST",
        .target = "/raft",
        .body = body.flatten(),
        .cluster = via.cluster,
        .sender = candidate_id_},
       [](const Result<PeerResponse>&) {});
}

}  // namespace etcd::node
