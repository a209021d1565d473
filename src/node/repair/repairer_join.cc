// The steps of a Repairer whose member has no usable log.
#include <utility>

#include "base/plant.h"
#include "node/repair/repairer.h"
#include "raft/codec.h"
#include "raft/message_codec.h"

namespace etcd::node {

Status Repairer::step_to_new_member(const Probes& probes) {
  if (is_alone_) return step_alone();
  if (site_.options.join.empty()) {
    if (note_.pending) return fail(Errc::kCorrupt, note_.pending->fault.detail);
    end(RepairOutcome());
    return {};
  }
  return std::visit([this](const auto& step) { return take(step); },
                    plan_join(join_facts(), probes));
}

// Only the archive can help a member that knows of no other.
Status Repairer::step_alone() {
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
                  .may_replace = site_.options.is_enabled};
  if (!site_.options.may_found) return facts;
  auto founding =
      cluster::bootstrap(start.initial_cluster, start.initial_cluster_token, start.name);
  if (founding) facts.founding = std::move(*founding);
  return facts;
}

Status Repairer::take(const join::Wait& step) {
  wait(step.reason);
  return {};
}

Status Repairer::take(const join::Refuse& step) {
  const std::string fault = note_.pending ? note_.pending->fault.detail + "; " : "";
  if (note_.pending && note_.pending->fault.finder == kFoundRemoved && folder_.has_log()) {
    std::erase(note_.retired, note_.member);  // Its log is sound, so it may keep that id.
    note_.pending.reset();
    TRY(save_note());
  }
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
