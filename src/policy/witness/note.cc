#include "policy/witness/note.h"

#include <array>

#include "base/json_fields.h"
#include "base/whole_file.h"
#include "datadir/moves.h"
#include "datadir/paths.h"

namespace etcd::policy {

namespace {

constexpr std::uint64_t kWitnessNoteVersion = 1;
constexpr std::uint64_t kMaxWitnessNoteBytes = 64 << 10;
constexpr std::array<std::string_view, 3> kWitnessNoteStates = {"paired", "claimed", "void"};

}  // namespace

void each_json_field(base::Is<WitnessNote> auto& m, auto&& visit) {
  base::visit_version(visit, kWitnessNoteVersion);
  visit("location", m.location);
  visit("cluster", m.cluster, base::kHexText);
  visit("member", m.member, base::kHexText);
  visit("partner", m.partner, base::kHexText);
  visit("removedMembers", m.removed_members);
  visit("ticket", m.ticket, base::valid_if(&ticket::is_name));
  visit("state", m.state, base::one_of(kWitnessNoteStates));
  visit.if_set("barrier", m.barrier);
  visit.if_set("counter", m.counter);
}

std::string witness_note_json(const WitnessNote& note) {
  return base::json_text(note);
}

Result<WitnessNote> parse_witness_note(std::string_view json) {
  TRY_ASSIGN(WitnessNote note, base::from_json<WitnessNote>(json));
  if (note.location.empty() || note.cluster == ClusterId(0) || note.member == MemberId(0) ||
      note.partner == MemberId(0))
    return fail(Errc::kInvalid, "the location or an id is missing");
  return note;
}

Result<std::optional<WitnessNote>> read_witness_note(base::FileSystem& files,
                                                     const std::string& data_folder) {
  const std::string path = datadir::Paths(data_folder).witness_note();
  if (!files.exists(path)) return std::nullopt;
  TRY_ASSIGN(const std::string json, base::read_whole_file(files, path, kMaxWitnessNoteBytes));
  auto note = parse_witness_note(json);
  if (!note) return fail(Errc::kInvalid, path + " cannot be read: " + describe(note.error()));
  return std::move(*note);
}

Status write_witness_note(base::FileSystem& files, const std::string& data_folder,
                          const WitnessNote& note) {
  return datadir::write_atomically(files, datadir::Paths(data_folder).witness_note(),
                                   witness_note_json(note) + "\n");
}

Status remove_witness_note(base::FileSystem& files, const std::string& data_folder) {
  const datadir::Paths paths(data_folder);
  if (!files.exists(paths.witness_note())) return {};
  TRY(files.remove(paths.witness_note()));
  return files.sync_directory(paths.member);
}

}  // namespace etcd::policy
