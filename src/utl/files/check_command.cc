#include "utl/files/check_command.h"

#include <string>
#include <vector>

#include "base/json_writer.h"
#include "cli/output.h"
#include "utl/files/file_check.h"
#include "utl/printing.h"

namespace etcd::utl {

namespace {

constexpr std::string_view kFileCheckHelp =
    R"(Looks for damage in a stopped member's database and WAL, in kept files, or in a snapshot.
It changes nothing, and fails if it finds damage.

Examples:
  etcdutl check /var/lib/etcd
  etcdutl check /var/backups/etcd/etcd.db)";

std::string affected_text(const AffectedPart& part) {
  const std::string page = "page " + std::to_string(part.page.value) + " holds ";
  if (part.bucket.empty()) return page + "the list of buckets, so everything is affected";
  if (!part.first_revision) return page + "a part of the bucket " + base::go_quote(part.bucket);
  return page + "revisions " + std::to_string(part.first_revision->value) + " to " +
         (part.last_revision ? std::to_string(part.last_revision->value) : "the newest");
}

std::string verdict_text(const std::string& path, const std::vector<std::string>& faults) {
  std::string text = path + (faults.empty() ? ": sound\n" : ": damaged\n");
  for (const std::string& fault : faults) text += "  " + fault + "\n";
  return text;
}

std::string check_text(const FileCheck& check) {
  std::string text = verdict_text(check.db_path, check.db_faults);
  for (const AffectedPart& part : check.affected) text += "  " + affected_text(part) + "\n";
  if (check.unsummed_pages > 0) {
    text += "  " + std::to_string(check.unsummed_pages) + " of " + std::to_string(check.pages) +
            " pages have no checksum, so only their structure was checked\n";
  }
  return check.wal_folder.empty() ? text : text + verdict_text(check.wal_folder, check.wal_faults);
}

void append_faults(base::JsonWriter& json, const std::string& path,
                   const std::vector<std::string>& faults) {
  json.key("path").text(path);
  json.key("faults").begin_array();
  for (const std::string& fault : faults) json.text(fault);
  json.end_array();
}

void append_affected(base::JsonWriter& json, const AffectedPart& part) {
  json.begin_object();
  json.key("page").number(part.page.value);
  json.key("bucket").text(part.bucket);
  if (part.first_revision) json.key("firstRevision").number(part.first_revision->value);
  if (part.last_revision) json.key("lastRevision").number(part.last_revision->value);
  json.end_object();
}

std::string check_json(const FileCheck& check) {
  base::JsonWriter json;
  json.begin_object();
  json.key("sound").boolean(check.is_sound());
  json.key("db").begin_object();
  append_faults(json, check.db_path, check.db_faults);
  json.key("pages").number(check.pages);
  json.key("unsummedPages").number(check.unsummed_pages);
  json.key("affected").begin_array();
  for (const AffectedPart& part : check.affected) append_affected(json, part);
  json.end_array().end_object();
  if (!check.wal_folder.empty()) {
    json.key("wal").begin_object();
    append_faults(json, check.wal_folder, check.wal_faults);
    json.end_object();
  }
  return json.end_object().take() + "\n";
}

cli::Outcome run_file_check(const cli::Arguments& words, const Settings& settings,
                            const World& world) {
  if (words.count() != 1)
    return cli::bad_arguments("check requires a data directory or a snapshot");
  TRY_ASSIGN(const cli::Format format, format_of(settings.format));
  const FilesToCheck wanted{.place = words[0],
                            .wal_folder = settings.checked_wal_folder,
                            .lock_timeout = settings.lock_timeout};
  const Result<FileCheck> check = check_files(world.files, wanted, world.progress);
  if (!check) return cli::failed(cli::kExitError, text_of(check.error()));
  cli::print(format == cli::Format::kJson ? check_json(*check) : check_text(*check));
  if (check->is_sound()) return {};
  return cli::failed(cli::kExitError, wanted.place + " is damaged");
}

}  // namespace

cli::Command check_command(Settings& settings, const World& world) {
  return {
      .use = "check <data directory or snapshot>",
      .summary = "Looks for damage in a stopped member's database and WAL, or in a snapshot",
      .description = kFileCheckHelp,
      .flags = {{.name = "wal-dir",
                 .value = &settings.checked_wal_folder,
                 .help = "directory of the WAL, if it is not in the data directory"}},
      .run = [&](const cli::Arguments& words) { return run_file_check(words, settings, world); }};
}

}  // namespace etcd::utl
