#include "policy/membership/self_promotion.h"

#include <utility>

namespace etcd::policy {

namespace {

constexpr std::chrono::seconds kProbation{5};

}  // namespace

// A member that has published its client URLs is never taken for a new one if it loses its disk.
bool SelfPromotion::is_candidate() const {
  const auto view = member_.node.cluster();
  const cluster::Member* const self = view->find(member_.id);
  return self != nullptr && self->is_learner && !self->client_urls.empty() &&
         member_.node.integrity().condition() == node::Condition::kSound;
}

void SelfPromotion::step() {
  if (is_waiting_) return;
  if (!is_candidate()) return keeps_up_since_.reset();
  is_waiting_ = true;
  member_.node.read_barrier(member_.jobs.then(
      [this, asked = member_.jobs.now()](const Status& passed) { take_barrier(asked, passed); }));
}

void SelfPromotion::take_barrier(std::chrono::nanoseconds asked, const Status& passed) {
  is_waiting_ = false;
  const std::chrono::nanoseconds now = member_.jobs.now();
  if (!passed || now - asked > member_.election_timeout || !is_candidate())
    return keeps_up_since_.reset();
  if (!keeps_up_since_) keeps_up_since_ = asked;
  // With an even number of voters, one more does not raise the quorum, so waiting protects nothing.
  const bool raises_quorum = member_.count_voters() % 2 == 1;
  if (raises_quorum && now - *keeps_up_since_ < kProbation) return;
  member_.site.logger.info("promoting the local learner",
                           {{"local-member-id", cluster::to_hex(member_.id)}});
  const cluster::MemberChange promotion{.member = {.id = member_.id}, .is_promote = true};
  is_waiting_ = true;
  member_.node.change_membership(
      {.type = raft::ConfChangeType::kAddNode,
       .node_id = member_.id,
       .context = base::SharedBytes(cluster::member_change_json(promotion))},
      0, member_.jobs.then([this](const Status&) { is_waiting_ = false; }));
}

}  // namespace etcd::policy
