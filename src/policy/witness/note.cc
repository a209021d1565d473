#include "policy/witness/note.h"

#include <algorithm>
#include <array>

#include "base/json_reader.h"
#include "base/json_writer.h"
#include "base/whole_file.h"
#include "cluster/member.h"
#include "datadir/moves.h"
#include "datadir/paths.h"

namespace etcd::policy {

namespace {

constexpr std::uint64_t kWitnessNoteVersion = 1;
constexpr std::uint64_t kMaxWitnessNoteBytes = 64 << 10;
constexpr std::array<std::string_view, 3> kWitnessNoteStates = {"paired", "claimed", "void"};

Status read_note_id(const base::JsonReader& object, std::string_view key, std::uint64_t& id) {
  std::string text;
  TRY(object.read(key, text));
  id = cluster::parse_hex_id(text).value_or(0);
  if (id == 0) return fail(Errc::kInvalid, std::string(key) + " is not a valid id");
  return {};
}

}  // namespace

std::string witness_note_json(const WitnessNote& note) {
  base::JsonWriter json;
  json.begin_object();
  json.field("version", kWitnessNoteVersion);
  json.field("location", note.location);
  json.field("cluster", cluster::to_hex(note.cluster));
  json.field("member", cluster::to_hex(note.member));
  json.field("partner", cluster::to_hex(note.partner));
  json.field("removedMembers", note.removed_members);
  json.field("ticket", note.ticket);
  json.field("state", kWitnessNoteStates.at(static_cast<std::size_t>(note.state)));
  json.field_if("barrier", note.barrier.value);
  json.field_if("counter", note.counter);
  return json.end_object().take();
}

Result<WitnessNote> parse_witness_note(std::string_view json) {
  TRY_ASSIGN(const base::JsonReader object, base::JsonReader::parse(json));
  std::uint64_t version = 0;
  TRY(object.read("version", version));
  if (version != kWitnessNoteVersion) return fail(Errc::kInvalid, "the version is unknown");
  WitnessNote note;
  std::string state;
  TRY(object.read("location", note.location));
  TRY(read_note_id(object, "cluster", note.cluster.value));
  TRY(read_note_id(object, "member", note.member.value));
  TRY(read_note_id(object, "partner", note.partner.value));
  TRY(object.read("removedMembers", note.removed_members));
  TRY(object.read("ticket", note.ticket));
  TRY(object.read("state", state));
  TRY(object.read("barrier", note.barrier.value));
  TRY(object.read("counter", note.counter));
  const auto* const found = std::ranges::find(kWitnessNoteStates, state);
  if (found == kWitnessNoteStates.end()) return fail(Errc::kInvalid, "the state is unknown");
  note.state = static_cast<WitnessNote::State>(found - kWitnessNoteStates.begin());
  if (note.location.empty() || !ticket::is_name(note.ticket))
    return fail(Errc::kInvalid, "the location or the ticket is not valid");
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
