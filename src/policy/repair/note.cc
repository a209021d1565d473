#include "policy/repair/note.h"

#include <algorithm>
#include <array>
#include <utility>

#include "base/crc32c.h"
#include "base/json_fields.h"
#include "base/new_folders.h"
#include "base/plant.h"
#include "base/whole_file.h"
#include "cluster/member.h"
#include "datadir/paths.h"

namespace etcd::policy {

namespace {

constexpr std::uint64_t kNoteVersion = 1;
constexpr std::size_t kMaxRepairsInADay = 3;
constexpr std::size_t kMaxRetiredIds = 16;
constexpr std::size_t kMaxNoteDetailBytes = 2000;
constexpr std::array<std::string_view, 2> kRepairNames = {"new-db", "new-member"};
constexpr std::array<std::string_view, 3> kFaultNames = {"damaged-db", "different-state",
                                                         "damaged-log"};

// A time in the future counts too: the clock may have been set back.
bool is_within(std::chrono::seconds period, std::int64_t time_s, std::int64_t now_s) {
  return time_s > now_s - period.count() && time_s < now_s + period.count();
}

std::string checksum_line(std::string_view json) {
  return cluster::to_hex(base::crc32c(0, json)) + "\n";
}

constexpr base::JsonForm kFinderForm{
    [](node::Finder finder) { return std::string(name_of(finder)); },
    [](const std::string& name, node::Finder& finder) {
      finder = node::parse_finder(name);
      return true;
    }};

constexpr base::JsonForm kDetailForm{
    [](const std::string& detail) { return detail.substr(0, kMaxNoteDetailBytes); },
    [](const std::string& stored, std::string& detail) {
      detail = stored;
      return true;
    }};

Result<RepairNote> parse_note(std::string_view json) {
  TRY_ASSIGN(const base::JsonReader object, base::JsonReader::parse(json));
  std::uint64_t version = 0;
  TRY(object.read("version", version));
  if (version > kNoteVersion) return fail(Errc::kUnsupported, "a later release has written it");
  return base::from_json<RepairNote>(json);
}

// The file may have held a fence, so it counts as one, for any member id. A majority lifts the
// fence of a sound member. The fence of a rollback is stricter, so that finder stays if it is
// legible.
RepairNote salvage_note(std::string_view bytes) {
  node::Fault fault{.kind = node::Fault::Kind::kDifferentState,
                    .detail = "the file member/repair is damaged, and may have held a fence"};
  if (bytes.find('"' + std::string(name_of(node::Finder::kWitness)) + '"') != bytes.npos)
    fault.finder = node::Finder::kWitness;
  RepairNote note;
  note.is_damaged = true;
  note.begin(RepairKind::kNewDb, fault, 0);
  return note;
}

}  // namespace

void each_json_field(base::Is<RepairNote::Pending> auto& m, auto&& visit) {
  visit("kind", m.kind, base::one_of(kRepairNames));
  visit("fault", m.fault.kind, base::one_of(kFaultNames));
  visit("finder", m.fault.finder, kFinderForm);
  visit("detail", m.fault.detail, kDetailForm);
  visit("isFatal", m.fault.is_fatal);
  visit("since", m.since_s, base::kDecimalText);
  visit("isIdUnknown", m.is_id_unknown);
  visit.if_set("source", m.source);
  visit.if_set("peers", m.peers);
  visit.if_set("isProven", m.is_proven);
}

void each_json_field(base::Is<RepairNote::BeforeConsent> auto& m, auto&& visit) {
  visit("pending", m.pending);
  visit("promotes", m.promotes);
}

void each_json_field(base::Is<RepairNote> auto& m, auto&& visit) {
  std::uint64_t version = kNoteVersion;
  visit("version", version);
  visit("pending", m.pending);
  visit("beforeConsent", m.before_consent);
  visit("cluster", m.cluster, base::kHexText);
  visit("member", m.member, base::kHexText);
  visit.if_set("retired", m.retired, base::list_of(base::kHexText));
  visit.if_set("repaired", m.repaired_s, base::list_of(base::kDecimalText));
  visit("failed", m.failed_s, base::kDecimalText);
  visit.if_set("promotes", m.promotes);
}

std::string_view name_of(RepairKind kind) {
  return kRepairNames.at(std::to_underlying(kind));
}

bool RepairNote::has_fence() const {
  return pending && pending->kind == RepairKind::kNewDb &&
         pending->fault.kind == node::Fault::Kind::kDifferentState;
}

void RepairNote::take_ids(const wal::Metadata& ids) {
  if (ids.member == MemberId(0)) return;
  cluster = ids.cluster;
  member = ids.member;
}

void RepairNote::begin(RepairKind kind, const node::Fault& fault, std::int64_t now_s) {
  pending = Pending{.kind = kind, .fault = fault, .since_s = now_s};
  if (kind == RepairKind::kNewMember) retire(member);
}

void RepairNote::finish(std::int64_t now_s) {
  const bool was_damage = pending && !has_consent() &&
                          pending->fault.finder != node::Finder::kEmpty &&
                          pending->fault.finder != node::Finder::kRemoved;
  if (was_damage) repaired_s.push_back(now_s);
  if (repaired_s.size() > kMaxRepairsInADay) repaired_s.erase(repaired_s.begin());
  pending.reset();
  failed_s = 0;
}

void RepairNote::retire(MemberId id) {
  if (id == MemberId(0) || is_retired(id)) return;
  retired.push_back(id);
  if (retired.size() > kMaxRetiredIds) retired.erase(retired.begin());
}

bool RepairNote::is_retired(MemberId id) const {
  return std::ranges::count(retired, id) > 0;
}

bool RepairNote::has_too_many_repairs(std::int64_t now_s) const {
  const auto recent = std::ranges::count_if(repaired_s, [&](std::int64_t time_s) {
    return is_within(std::chrono::hours(24), time_s, now_s);
  });
  return static_cast<std::size_t>(recent) >= kMaxRepairsInADay && !PLANTED(repairs_for_ever);
}

bool RepairNote::has_failed_within(std::chrono::seconds period, std::int64_t now_s) const {
  return failed_s != 0 && is_within(period, failed_s, now_s);
}

std::string encode_note(const RepairNote& note) {
  RepairNote stored = note;
  if (!note.has_consent()) stored.before_consent.reset();
  const std::string json = base::json_text(stored);
  return json + "\n" + checksum_line(json);
}

Result<RepairNote> decode_note(std::string_view bytes) {
  const std::string_view json = bytes.substr(0, bytes.find('\n'));
  if (bytes.substr(json.size()) != "\n" + checksum_line(json))
    return fail(Errc::kCorrupt, "its checksum is wrong");
  auto note = parse_note(json);
  if (!note && note.error().code == Errc::kInvalid)
    return fail(Errc::kCorrupt, note.error().detail);
  return note;
}

Result<RepairNote> read_note(base::FileSystem& files, const std::string& data_folder) {
  const std::string path = datadir::Paths(data_folder).repair_note();
  if (!files.exists(path)) return RepairNote();
  TRY_ASSIGN(const std::string bytes, base::read_whole_file(files, path));
  auto note = decode_note(bytes);
  if (note) return note;
  if (note.error().code == Errc::kCorrupt) return salvage_note(bytes);
  return fail(note.error().code, "cannot use " + path + ": " + note.error().detail);
}

Status write_note(base::FileSystem& files, const std::string& data_folder, const RepairNote& note,
                  const SetOwner& set_owner) {
  const datadir::Paths paths(data_folder);
  TRY(base::make_durable_folder(files, paths.member));
  return datadir::write_atomically(files, paths.repair_note(), encode_note(note), {set_owner});
}

}  // namespace etcd::policy
