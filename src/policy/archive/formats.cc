#include "policy/archive/formats.h"

#include "base/json_reader.h"
#include "base/json_writer.h"
#include "base/whole_number.h"
#include "cluster/member.h"

namespace etcd::policy {

namespace {

void write_settings(const ArchiveSettings& settings, base::JsonWriter& json) {
  json.key("settings").begin_object().field("hasKey", settings.has_key);
  json.field("keepMilliseconds", settings.keep.count()).field("keepBases", settings.keep_bases);
  json.field("checks", settings.checks).end_object();
}

std::optional<ArchiveSettings> read_settings(const base::JsonReader& json) {
  const auto fields = json.object("settings");
  ArchiveSettings settings;
  std::int64_t keep_ms = -1;
  if (!fields || !fields->read("hasKey", settings.has_key) ||
      !fields->read("keepMilliseconds", keep_ms) || keep_ms < 0 ||
      !fields->read("keepBases", settings.keep_bases) || !fields->read("checks", settings.checks)) {
    return std::nullopt;
  }
  settings.keep = std::chrono::milliseconds(keep_ms);
  return settings;
}

SettingsByVoter read_voters(const base::JsonReader& json) {
  const auto listed = json.objects("voters");
  if (!listed) return {};
  SettingsByVoter voters;
  for (const base::JsonReader& voter : *listed) {
    std::string hex;
    if (!voter.read("id", hex)) continue;
    const auto id = base::whole_number<std::uint64_t>(hex, 16);
    const auto settings = read_settings(voter);
    if (id && settings) voters[MemberId(*id)] = *settings;
  }
  return voters;
}

}  // namespace

// The fields of the list of writers follow in the same object.
std::string to_json(const ArchiveReport& report) {
  base::JsonWriter json;
  json.begin_object().field("writing", report.is_writing);
  json.field("behindMilliseconds", report.behind_ms).field_if("base", report.base);
  json.field_if("settledDisputes", report.settled_disputes);
  if (report.settings) write_settings(*report.settings, json);
  write_fields(report.writers, json.field_if("wroteWrongState", report.wrote_wrong_state));
  return json.end_object().str() + "\n";
}

std::optional<ArchiveReport> read_archive_report(std::string_view json) {
  const auto reader = base::JsonReader::parse(json);
  ArchiveReport report;
  if (!reader || !reader->read("writing", report.is_writing)) return std::nullopt;
  if (!reader->read("behindMilliseconds", report.behind_ms)) return std::nullopt;
  if (!reader->read("wroteWrongState", report.wrote_wrong_state)) return std::nullopt;
  if (!reader->read("settledDisputes", report.settled_disputes)) return std::nullopt;
  if (!reader->read("base", report.base)) return std::nullopt;
  report.writers = archive::read_writer_list(json).value_or(archive::WriterList());
  report.settings = read_settings(*reader);
  return report;
}

std::string to_json(const ArchiveNote& note) {
  base::JsonWriter json;
  write_fields(note.writers, json.begin_object());
  json.key("voters").begin_array();
  for (const auto& [id, settings] : note.voters) {
    write_settings(settings, json.begin_object().field("id", cluster::to_hex(id)));
    json.end_object();
  }
  json.end_array();
  if (!note.folder.empty()) {
    json.key("mount").begin_object().field("archive", note.folder);
    json.field("point", note.mount_point).end_object();
  }
  return json.field_if("wasDisputed", note.was_disputed).end_object().take() + "\n";
}

ArchiveNote read_archive_note(std::string_view json) {
  const auto file = base::JsonReader::parse(json);
  if (!file) return {};
  ArchiveNote note{.writers = archive::read_writer_list(json).value_or(archive::WriterList()),
                   .voters = read_voters(*file)};
  if (const auto mount = file->object("mount"); mount && mount->read("point", note.mount_point))
    (void)mount->read("archive", note.folder);
  (void)file->read("wasDisputed", note.was_disputed);
  return note;
}

}  // namespace etcd::policy
