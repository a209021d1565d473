#include "policy/repair/consent.h"

#include <utility>

#include "datadir/kept_files.h"

namespace etcd::policy {

namespace {

// Releases up to 1.3.0 do not record what the consent has replaced. But a fence always leaves the
// member's id in the note, so only a note without an id is sure to have had no fence.
RepairNote::BeforeConsent assume_fence(const RepairNote& note) {
  if (note.member == MemberId(0)) return {};
  const node::Fault fault{.kind = node::Fault::Kind::kDifferentState,
                          .detail =
                              "an earlier release has requested a rejoin, and has not recorded "
                              "whether the member was fenced before that"};
  return {.pending = RepairNote::Pending{.fault = fault, .since_s = note.pending->since_s}};
}

}  // namespace

Status give_consent(base::FileSystem& files, const std::string& data_folder, std::int64_t now_s,
                    const SetOwner& set_owner) {
  TRY_ASSIGN(RepairNote note, read_note(files, data_folder));
  if (note.has_consent()) return {};
  note.before_consent = {.pending = note.pending, .promotes = note.promotes};
  note.begin(RepairKind::kNewMember,
             {node::Fault::Kind::kDamagedLog, node::Finder::kConsent,
              "'etcdutl rejoin' has told this member to give up its data", true},
             now_s);
  note.pending->is_id_unknown = true;
  note.promotes = true;
  return write_note(files, data_folder, note, set_owner);
}

// While the WAL is in place, the old id has kept its promises. If the cluster has removed that id
// meanwhile, the peers reject it.
Result<Cancellation> cancel_consent(base::FileSystem& files, const datadir::Paths& paths,
                                    const SetOwner& set_owner) {
  TRY_ASSIGN(RepairNote note, read_note(files, paths.data));
  if (!note.has_consent())
    return fail(Errc::kInvalid,
                "no rejoin is pending; it was not requested, is canceled, or has finished");
  const bool has_begun = !note.pending->is_id_unknown;
  const auto kept = datadir::KeptFiles(files, paths).find(note.pending->since_s);
  if (has_begun && kept) {
    return fail(Errc::kInvalid, "the member has begun to move its files to " + *kept +
                                    "; start the server to finish the rejoin. 'etcdutl put-back "
                                    "--from' reads the kept keys");
  }
  const RepairNote::BeforeConsent before = note.before_consent.value_or(assume_fence(note));
  note.pending = before.pending;
  note.promotes = before.promotes;
  if (!note.pending || note.pending->kind != RepairKind::kNewMember)
    std::erase(note.retired, note.member);
  TRY(write_note(files, paths.data, note, set_owner));
  return Cancellation{std::move(note), has_begun};
}

}  // namespace etcd::policy
