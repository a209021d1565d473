#include "utl/past/export_command.h"

#include <memory>
#include <optional>
#include <utility>

#include "cli/exported_key.h"
#include "cli/output.h"
#include "cli/quota_filter.h"
#include "utl/past/archive_past.h"
#include "utl/past/past_flags.h"
#include "utl/printing.h"
#include "utl/stop_request.h"

namespace etcd::utl {

namespace {

constexpr std::string_view kExportHelp =
    R"(Prints the keys of an archive, a snapshot or kept files, as `etcdctl export` does.

It needs no server and no password. The keys are sorted, so `diff` can compare two exports.

Examples:
  etcdutl export /app/ --archive /mnt/backup/etcd --at '15m ago'
  etcdutl export /app/ --from /var/backups/etcd/etcd.db)";

struct ExportFlags {
  std::string at;
  std::string archive;
  std::string from;
  bool has_at = false;
  bool has_archive = false;
  bool has_from = false;
};

cli::Outcome check_export_arguments(const ExportFlags& flags, const ArchiveCall& call) {
  const Settings::Host& host = call.settings.host;
  TRY(check_no_flag_is_empty({{"--at", flags.has_at, flags.at},
                              {"--archive", flags.has_archive, flags.archive},
                              {"--from", flags.has_from, flags.from},
                              {"--settings-from", host.has_settings_from, host.settings_from}}));
  if (flags.has_archive && flags.has_from)
    return cli::bad_arguments("export takes either --from or --archive");
  if (!flags.has_archive && !flags.has_from && !host.has_settings_from) {
    return cli::bad_arguments(
        "export requires --archive or --from; `etcdctl export` reads a running cluster");
  }
  if (flags.has_from && flags.has_at && flags.at != "newest" && !revision_in(flags.at))
    return cli::bad_arguments("with --from, --at must be a revision. A time needs --archive");
  return {};
}

Result<PastKeys> read_exported_keys(const ExportFlags& flags, ArchiveCall& call) {
  if (call.settings.host.has_settings_from) TRY(read_server_of(call));
  std::optional<OpenedArchive> archive;
  std::unique_ptr<KeySource> source;
  if (flags.has_from) {
    TRY_ASSIGN(source, open_files_of(call, flags.from, revision_in(flags.at), {}));
  } else {
    if (call.server) TRY(take_archive_of_server(call));
    TRY_ASSIGN(archive, OpenedArchive::open_at(call, flags.has_at ? flags.at : "newest"));
    TRY_ASSIGN(source, open_archive_past(*archive, {}, call.world.progress));
  }
  return source->read({{call.words.empty() ? "" : call.words.front()}}, source->revision());
}

cli::Outcome export_past(const ExportFlags& flags, ArchiveCall call) {
  const StopMode mode(OnStop::kExit);
  TRY(check_export_arguments(flags, call));
  const auto keys = read_exported_keys(flags, call);
  if (!keys) return outcome_of(fail(keys.error()));
  if (keys->entries().empty()) cli::note("Warning: no key matches");
  cli::QuotaFilter quotas(call.words);
  for (const PastKeys::Entry& entry : keys->entries()) {
    if (quotas.leaves_out(entry.first)) continue;
    auto kv = keys->read(entry);
    if (!kv) return outcome_of(fail(kv.error()));
    cli::print_exported({entry.first, std::move(kv->value), kv->lease, keys->ttl_s(kv->lease)});
  }
  return cli::flush();
}

}  // namespace

cli::Command export_command(Settings& settings, const World& world) {
  const auto flags = std::make_shared<ExportFlags>();
  std::vector<cli::Flag> all = archive_flags(settings);
  all.push_back({.name = "at",
                 .value = &flags->at,
                 .help = "A revision, or newest, which is the default. With an archive, it can "
                         "also be a time like 2027-01-31T10:14:59Z or '15m ago'",
                 .was_given = &flags->has_at});
  all.push_back({.name = "archive",
                 .value = &flags->archive,
                 .help = "Read this archive. The default is the archive of --settings-from",
                 .was_given = &flags->has_archive});
  all.push_back({.name = "from",
                 .value = &flags->from,
                 .help = "Read `PATH`, without changing it: a directory of kept files, a snapshot "
                         "or a database file",
                 .was_given = &flags->has_from});
  all.push_back({.name = "settings-from",
                 .value = &settings.host.settings_from,
                 .help = kSettingsSources,
                 .was_given = &settings.host.has_settings_from});
  return {.use = "export [prefix] {--archive ARCHIVE | --from PATH} [options]",
          .summary = "Prints the keys of a backup or of kept files, as lines of JSON",
          .description = kExportHelp,
          .flags = std::move(all),
          .run = [flags, &settings, &world](const cli::Arguments& arguments) {
            return export_past(*flags, {world, settings, flags->archive, arguments.words});
          }};
}

}  // namespace etcd::utl
