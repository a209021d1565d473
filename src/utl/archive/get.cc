#include "utl/archive/get.h"

#include <unistd.h>

#include <memory>
#include <optional>
#include <string>

#include "archive/past.h"
#include "cli/output.h"
#include "cli/terminal.h"
#include "mvcc/key_value.h"
#include "utl/archive/opened_archive.h"
#include "utl/printing.h"
#include "utl/report.h"

namespace etcd::utl {

namespace {

using cli::Command;

constexpr std::string_view kArchiveGetHelp =
    R"(Prints the value that a key had at a time or revision. It needs no running cluster.
The exit status is 7 if the key did not exist, and 1 if the archive cannot tell.

Examples:
  etcdutl archive get /mnt/backup/etcd /app/settings --at '15m ago')";

struct GetFlags {
  std::string at;
  bool value_only = false;
};

std::string shown(std::string_view bytes) {
  return cli::is_terminal(STDOUT_FILENO) ? cli::printable(bytes) : std::string(bytes);
}

void print_key_json(const mvcc::KeyValue& kv, Revision revision, Report& report) {
  report.json().key("key").base64(kv.key).key("value").base64(kv.value);
  report.json().field("createRevision", kv.create_revision.value);
  report.json().field("modRevision", kv.mod_revision.value).field("revision", revision.value);
  report.finish();
}

Status print_past_key(const ArchiveCall& call, const GetFlags& flags) {
  TRY_ASSIGN(OpenedArchive archive, OpenedArchive::open_at(call, flags.at));
  TRY(archive.wait_for_target());
  TRY_ASSIGN(const archive::Source source, archive.find());
  std::optional<std::string> found;
  TRY_ASSIGN(const archive::Source used,
             archive.read(source, [&](const archive::PastState& state) -> Status {
               TRY_ASSIGN(found, archive::past_key(state, call.words[0]));
               return {};
             }));
  cli::note(describe_source(used));
  if (!found) return fail(Errc::kKeyNotFound, "the key did not exist at that time");
  TRY_ASSIGN(const mvcc::KeyValue kv, mvcc::decode_key_value(*found));
  if (Report report(call.settings); report.is_json()) {
    print_key_json(kv, used.goal.revision, report);
    return {};
  }
  if (!flags.value_only) cli::print_line(shown(kv.key));
  cli::print_line(shown(kv.value));
  return {};
}

}  // namespace

Command archive_get_command(const Settings& settings, const World& world) {
  const auto flags = std::make_shared<GetFlags>();
  return {.use = "get <archive> <key> --at {time}",
          .summary = "Prints the value that a key had at a time or revision",
          .description = kArchiveGetHelp,
          .flags = {{.name = "at",
                     .value = &flags->at,
                     .help = "Required. A time like 2027-01-31T10:14:59Z, a revision, or newest",
                     .is_required = true},
                    {.name = "print-value-only",
                     .value = &flags->value_only,
                     .help = "Print only the value"}},
          .run = on_archive({1, 1, "archive get requires an archive and a key"}, settings, world,
                            [flags](const ArchiveCall& call) {
                              return outcome_of(print_past_key(call, *flags));
                            })};
}

}  // namespace etcd::utl
