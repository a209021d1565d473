#include "node/repair/fence.h"

#include <chrono>
#include <utility>

#include "base/plant.h"
#include "node/repair/member_folder.h"

namespace etcd::node {

namespace {

constexpr std::chrono::seconds kConsentPollInterval{1};
// The others ask once a second whether this member may have written its state to the archive.
constexpr std::chrono::seconds kMinTimeFenced{3};

}  // namespace

Status give_consent(base::FileSystem& files, const StartOptions& start, std::int64_t now_s,
                    const SetOwner& set_owner) {
  TRY_ASSIGN(RepairNote note, read_note(files, start.data_folder));
  note.take_ids(MemberFolder(files, start).ids());
  note.begin(RepairKind::kNewMember,
             {Fault::Kind::kDamagedLog, std::string(kFoundByConsent),
              "'etcdutl rejoin' has told this member to give up its data", true},
             now_s);
  note.pending->is_id_unknown = note.member == MemberId(0);
  note.promotes = true;
  return write_note(files, start.data_folder, note, set_owner);
}

void Fence::on_fenced(const Fault& fault) {
  if (has_begun_.exchange(true)) return;
  member_.site.logger.error("member is fenced; keeping its data",
                            {{"reason", fault.detail}, {"choices", kChoices}});
  member_.jobs.post([this, fault] {
    member_.serve_clients();
    (void)update_note(fault);  // watch_note() reports an error.
    member_.jobs.after(kMinTimeFenced, [this, fault] { watch_note(fault); });
  });
}

Status Fence::update_note(const Fault& fault) const {
  const RepairSite& site = member_.site;
  TRY_ASSIGN(RepairNote note, read_note(site.files, site.start.data_folder));
  if (note.has_fence() || note.has_consent()) return {};
  note.take_ids({member_.id, member_.cluster_id});
  note.begin(RepairKind::kNewDb, fault, unix_seconds(site.clock));
  return write_note(site.files, site.start.data_folder, note);
}

void Fence::watch_note(const Fault& fault) {
  const RepairSite& site = member_.site;
  if (PLANTED(a_majority_replaces_sound_data))
    (void)give_consent(site.files, site.start, unix_seconds(site.clock));
  const Status updated = update_note(fault);
  if (!std::exchange(has_failed_, !updated) && !updated)
    site.logger.error("failed to store the fence", {base::LogField(updated.error())});
  const auto note = read_note(site.files, site.start.data_folder);
  if (note && note->has_consent()) restart_for_repair(site, *note->pending);
  member_.jobs.after(kConsentPollInterval, [this, fault] { watch_note(fault); });
}

}  // namespace etcd::node
