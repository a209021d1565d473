#include "policy/repair/note.h"

#include <algorithm>
#include <array>

#include "base/crc32c.h"
#include "base/json_reader.h"
#include "base/json_writer.h"
#include "base/new_folders.h"
#include "base/plant.h"
#include "base/whole_file.h"
#include "base/whole_number.h"
#include "cluster/member.h"
#include "datadir/paths.h"

namespace etcd::policy {

namespace {

constexpr std::uint64_t kNoteVersion = 1;
constexpr std::size_t kMaxRepairsInADay = 3;
constexpr std::size_t kMaxRetiredIds = 16;
constexpr std::size_t kMaxNoteDetailBytes = 2000;
constexpr std::array<std::string_view, 3> kFaultNames = {"damaged-db", "different-state",
                                                         "damaged-log"};

std::string_view fault_name(node::Fault::Kind kind) {
  return kFaultNames.at(static_cast<std::size_t>(kind));
}

// A time in the future counts too: the clock may have been set back.
bool is_within(std::chrono::seconds period, std::int64_t time_s, std::int64_t now_s) {
  return time_s > now_s - period.count() && time_s < now_s + period.count();
}

std::string checksum_line(std::string_view json) {
  return cluster::to_hex(base::crc32c(0, json)) + "\n";
}

void append_pending(const RepairNote::Pending& pending, base::JsonWriter& json) {
  json.key("pending");
  json.begin_object();
  json.field("kind", name_of(pending.kind));
  json.field("fault", fault_name(pending.fault.kind));
  json.field("finder", name_of(pending.fault.finder));
  json.field("detail", std::string_view(pending.fault.detail).substr(0, kMaxNoteDetailBytes));
  json.field("isFatal", pending.fault.is_fatal);
  json.field("since", std::to_string(pending.since_s));
  json.field("isIdUnknown", pending.is_id_unknown);
  json.field_if("source", pending.source);
  json.field_if("peers", pending.peers);
  json.field_if("isProven", pending.is_proven);
  json.end_object();
}

Result<std::uint64_t> note_id(std::string_view text) {
  const auto id = cluster::parse_hex_id(text);
  if (!id) return fail(Errc::kInvalid, "an id is not a hex number");
  return *id;
}

Result<std::int64_t> note_time(std::string_view text) {
  const auto time_s = base::whole_number<std::int64_t>(text);
  if (!time_s) return fail(Errc::kInvalid, "a time is not a number");
  return *time_s;
}

Result<std::string> note_text(const base::JsonReader& object, std::string_view key) {
  std::string text;
  TRY(object.read(key, text));
  return text;
}

Result<std::optional<RepairNote::Pending>> read_pending(const base::JsonReader& parent) {
  TRY_ASSIGN(const base::JsonReader object, parent.object("pending"));
  if (object.keys().empty()) return std::nullopt;
  RepairNote::Pending pending;
  TRY_ASSIGN(const std::string kind, note_text(object, "kind"));
  pending.kind = kind == name_of(RepairKind::kNewDb) ? RepairKind::kNewDb : RepairKind::kNewMember;
  TRY_ASSIGN(const std::string fault, note_text(object, "fault"));
  const auto* const found = std::ranges::find(kFaultNames, fault);
  if (kind != name_of(pending.kind) || found == kFaultNames.end())
    return fail(Errc::kInvalid, "the kind of repair or of fault is unknown");
  pending.fault.kind = static_cast<node::Fault::Kind>(found - kFaultNames.begin());
  TRY_ASSIGN(const std::string finder, note_text(object, "finder"));
  pending.fault.finder = node::parse_finder(finder);
  TRY(object.read("detail", pending.fault.detail));
  TRY(object.read("isFatal", pending.fault.is_fatal));
  TRY(object.read("isIdUnknown", pending.is_id_unknown));
  TRY(object.read("source", pending.source));
  TRY(object.read("peers", pending.peers));
  TRY(object.read("isProven", pending.is_proven));
  TRY_ASSIGN(const std::string since, note_text(object, "since"));
  TRY_ASSIGN(pending.since_s, note_time(since));
  return pending;
}

Result<RepairNote> parse_note(std::string_view json) {
  TRY_ASSIGN(const base::JsonReader object, base::JsonReader::parse(json));
  std::uint64_t version = 0;
  TRY(object.read("version", version));
  if (version > kNoteVersion) return fail(Errc::kUnsupported, "a later release has written it");
  RepairNote note;
  TRY_ASSIGN(note.pending, read_pending(object));
  TRY_ASSIGN(const base::JsonReader before, object.object("beforeConsent"));
  if (!before.keys().empty()) {
    note.before_consent = RepairNote::BeforeConsent();
    TRY_ASSIGN(note.before_consent->pending, read_pending(before));
    TRY(before.read("promotes", note.before_consent->promotes));
  }
  TRY_ASSIGN(const std::string cluster, note_text(object, "cluster"));
  TRY_ASSIGN(note.cluster.value, note_id(cluster));
  TRY_ASSIGN(const std::string member, note_text(object, "member"));
  TRY_ASSIGN(note.member.value, note_id(member));
  TRY_ASSIGN(const std::string failed, note_text(object, "failed"));
  TRY_ASSIGN(note.failed_s, note_time(failed));
  TRY(object.read("promotes", note.promotes));
  std::vector<std::string> ids;
  TRY(object.read("retired", ids));
  for (const std::string& id : ids) {
    TRY_ASSIGN(note.retired.emplace_back().value, note_id(id));
  }
  std::vector<std::string> times;
  TRY(object.read("repaired", times));
  for (const std::string& time : times) {
    TRY_ASSIGN(note.repaired_s.emplace_back(), note_time(time));
  }
  return note;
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

std::string_view name_of(RepairKind kind) {
  return kind == RepairKind::kNewDb ? "new-db" : "new-member";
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
  std::vector<std::string> retired;
  for (const MemberId id : note.retired) retired.push_back(cluster::to_hex(id));
  std::vector<std::string> repaired;
  for (const std::int64_t time_s : note.repaired_s) repaired.push_back(std::to_string(time_s));
  base::JsonWriter json;
  json.begin_object();
  json.field("version", kNoteVersion);
  if (note.pending) append_pending(*note.pending, json);
  if (note.has_consent() && note.before_consent) {
    json.key("beforeConsent");
    json.begin_object();
    if (note.before_consent->pending) append_pending(*note.before_consent->pending, json);
    json.field("promotes", note.before_consent->promotes);
    json.end_object();
  }
  json.field("cluster", cluster::to_hex(note.cluster));
  json.field("member", cluster::to_hex(note.member));
  json.field_if("retired", retired);
  json.field_if("repaired", repaired);
  json.field("failed", std::to_string(note.failed_s));
  json.field_if("promotes", note.promotes);
  json.end_object();
  return json.str() + "\n" + checksum_line(json.str());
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
