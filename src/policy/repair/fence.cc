#include "policy/repair/fence.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include "apply/digest.h"
#include "base/plant.h"
#include "node/containment.h"
#include "policy/repair/consent.h"

namespace etcd::policy {

namespace {

constexpr std::chrono::seconds kConsentPollInterval{1};
// The others ask once a second whether this member may have written its state to the archive.
constexpr std::chrono::seconds kMinTimeFenced{3};
constexpr std::chrono::seconds kMajorityCheckInterval{5};
constexpr std::string_view kRollbackChoices =
    "start this member from its newer disk, or stop it if it is a clone. If that disk is lost, "
    "stop "
    "this member and run 'etcdutl recover' on the other member "
    "(docs/operate/two-machines.md#if-the-data-directory-was-rolled-back)";

// A sound voter keeps only its newest digests, so it may have dropped the one at `index`.
bool has_passed_without_digest(const node::MemberState& state, LogIndex index) {
  return state.condition == node::Condition::kSound && state.applied > index &&
         std::ranges::count(state.digests, index, &node::IndexDigest::index) == 0;
}

}  // namespace

void Fence::on_fenced(const node::Fault& fault) {
  if (has_begun_.exchange(true)) return;
  member_.site.logger.error("member is fenced; keeping its data",
                            {{"reason", fault.detail},
                             {"choices", fault.is_rollback() ? kRollbackChoices : node::kChoices}});
  member_.jobs.post([this, fault] {
    member_.serve_clients();
    (void)update_note(fault);  // watch_note() reports an error.
    member_.jobs.after(kMinTimeFenced, [this, fault] {
      watch_note(fault);
      if (fault.finder != node::Finder::kMemberLists && !fault.is_rollback()) look_for_majority();
    });
  });
}

Status Fence::update_note(const node::Fault& fault) const {
  const RepairSite& site = member_.site;
  TRY_ASSIGN(RepairNote note, read_note(site.files, site.start.data_folder));
  if (note.has_fence() || note.has_consent()) return {};
  note.take_ids({member_.id, member_.cluster_id});
  note.begin(RepairKind::kNewDb, fault, unix_seconds(site.clock));
  return write_note(site.files, site.start.data_folder, note);
}

void Fence::watch_note(const node::Fault& fault) {
  const RepairSite& site = member_.site;
  if (PLANTED(a_majority_replaces_sound_data))
    (void)give_consent(site.files, site.start.data_folder, unix_seconds(site.clock));
  const Status updated = update_note(fault);
  if (!std::exchange(has_failed_, !updated) && !updated)
    site.logger.error("failed to store the fence", {base::LogField(updated.error())});
  const auto note = read_note(site.files, site.start.data_folder);
  if (note && note->has_consent()) restart_for_repair(site, *note->pending);
  member_.jobs.after(kConsentPollInterval, [this, fault] { watch_note(fault); });
}

// Other fenced members count too: each may have met the other history alone. A damaged note does
// not show that the member has ever differed, so the hashes suffice if no digest is left to
// compare.
void Fence::look_for_majority() {
  member_.jobs.after(kMajorityCheckInterval, [this] { look_for_majority(); });
  member_.survey_others([this](const std::vector<node::MemberReport>& reports) {
    const std::vector<node::IndexDigest> digests = member_.board.digests.list();
    const std::size_t needed = member_.count_voters() / 2 + member_.node.status().is_learner;
    if (digests.empty()) return;
    const auto note = read_note(member_.site.files, member_.site.start.data_folder);
    const auto may_agree = [&](const node::MemberState& state) {
      return (state.digest_version == apply::kDigestVersion &&
              std::ranges::count(state.digests, digests.back()) > 0) ||
             (note && note->is_damaged && has_passed_without_digest(state, digests.back().index));
    };
    std::vector<std::string> urls;
    for (const node::MemberReport& report : reports) {
      const node::MemberState* const state = report.own_state();
      if (state != nullptr && !report.member.is_learner && may_agree(*state))
        urls.push_back(report.member.peer_urls.front());
    }
    if (urls.size() < needed) return;
    member_.node.hash_kv(Revision(0), 0, [this, urls](const Result<node::HashKvResult>& own) {
      if (own) lift_if_hashes_agree(*own, urls);
    });
  });
}

// The digest does not cover old revisions, so each of those members must have the same HashKV.
void Fence::lift_if_hashes_agree(const node::HashKvResult& own, std::vector<std::string> urls) {
  if (urls.empty()) return lift();
  const std::string url = std::move(urls.back());
  urls.pop_back();
  node::ask_containment(member_.ask, url, own,
                        member_.jobs.then([this, own, urls](node::Containment found) {
                          if (found == node::Containment::kProven) lift_if_hashes_agree(own, urls);
                        }));
}

void Fence::lift() {
  const RepairSite& site = member_.site;
  auto note = read_note(site.files, site.start.data_folder);
  if (!note || !note->has_fence() || !site.options.restart) return;
  note->pending.reset();
  if (!write_note(site.files, site.start.data_folder, *note)) return;
  site.logger.warn("a majority has this member's data; restarting without the fence");
  site.options.restart();
}

}  // namespace etcd::policy
