#include "utl/archive/log.h"

#include <memory>
#include <string>
#include <utility>

#include "archive/past.h"
#include "archive/time_stamp.h"
#include "base/escaped_text.h"
#include "cli/output.h"
#include "cli/terminal.h"
#include "mvcc/key_value.h"
#include "utl/archive/opened_archive.h"
#include "utl/printing.h"
#include "utl/report.h"

namespace etcd::utl {

namespace {

constexpr std::string_view kArchiveLogHelp =
    R"(Lists the time and revision of each write and deletion below a prefix.
Use it to choose the time for a restore or for put-back.

Examples:
  etcdutl archive log /mnt/backup/etcd /app/ --from '1h ago')";

struct LogFlags {
  std::string from;
  std::string to = "newest";
};

constexpr std::size_t kLinesPerFlush = 1000;  // A flush notices that the reader has gone.

class ChangePrinter {
 public:
  ChangePrinter(const ArchiveCall& call, const archive::ChangeRange& range)
      : prefix_(call.words.empty() ? "" : call.words[0]), range_(range), call_(call) {}

  Status print(archive::Store& store, const archive::History& history) {
    note_gaps(history);
    return archive::past_changes(
        store, history, range_,
        {.change = [&](const auto& change, const auto& moment) { return print(change, moment); },
         .unreadable =
             [&](const Error& error) {
               cli::note("Warning: skipped " + cli::printable(error.detail));
               ++skipped_;
               return Status();
             }});
  }
  std::size_t skipped() const { return skipped_; }

 private:
  void note_gaps(const archive::History& history) {
    archive::Reach reached = archive::beginning_of(history);
    const auto note_gap_before = [&](LogIndex index, const archive::Reach& next) {
      if (index <= reached.index || range_.after.includes(next) || !range_.last.includes(reached))
        return;
      cli::note("Some or all changes between revisions " + std::to_string(reached.revision.value) +
                " and " + std::to_string(next.revision.value) +
                " are missing, because the archive's log has a gap.");
      if (!history.outages.contains(reached.index)) ++skipped_;
    };
    for (const archive::LogFile* file : archive::all_logs_from(history, reached.index)) {
      note_gap_before(file->from, file->end());
      reached = file->end();
    }
    note_gap_before(archive::end_of(history).index, archive::end_of(history));
  }

  Status print(const mvcc::Change& change, const archive::Moment& moment) {
    TRY_ASSIGN(const mvcc::KeyValue kv, mvcc::decode_key_value(change.kv));
    if (!kv.key.starts_with(prefix_)) return {};
    if (!moment.has_exact_time() && std::exchange(noted_, moment) != moment) {
      cli::note("The changes up to revision " + std::to_string(moment.revision.value) +
                " were stored late. They happened at some time after " +
                archive::time_text(moment.since_ms) + ".");
    }
    print_line(archive::time_text(moment.time_ms), change.id, kv.key);
    const cli::Outcome flushed = ++lines_ % kLinesPerFlush == 0 ? cli::flush() : cli::Outcome();
    if (!flushed) return fail(Errc::kIo, flushed.error().text);
    return call_.world.progress(0, 0);
  }

  void print_line(const std::string& time, const mvcc::ChangeId& id, std::string_view key) const {
    Report report(call_.settings);
    if (!report.is_json()) {
      return report.line(time + "  " + std::to_string(id.revision.main.value) +
                         (id.tombstone ? "  delete  " : "  put     ") + cli::listed_name(key));
    }
    report.json().field("time", time).field("revision", id.revision.main.value);
    report.json().field("type", id.tombstone ? "delete" : "put");
    report.json().field("key", base::escaped_text(key));
    report.finish();
  }

  const std::string prefix_;
  const archive::ChangeRange range_;
  const ArchiveCall& call_;
  archive::Moment noted_;
  std::size_t lines_ = 0;
  std::size_t skipped_ = 0;
};

Status print_changes(const ArchiveCall& call, const LogFlags& flags) {
  archive::ChangeRange range;
  TRY_ASSIGN(range.last, archive::parse_target(flags.to));
  if (!flags.from.empty()) {
    TRY_ASSIGN(range.after, archive::parse_target(flags.from));
  }
  const archive::Listing listing{
      .first = range.after, .last = range.last, .bases = 1, .omits_joined_files = true};
  TRY_ASSIGN(const OpenedArchive archive, OpenedArchive::open(call, listing));
  TRY_ASSIGN(const auto all, archive.histories());
  TRY_ASSIGN(const auto selected, archive.select(all));
  ChangePrinter printer(call, range);
  for (const archive::HistoryPtr& history : selected) {
    TRY_ASSIGN(const auto parts,
               archive::with_older_branches(archive.store(), archive.catalog(), history));
    cli::note("The " + describe_history(*history, all) + " goes from " +
              archive::describe_state(archive::beginning_of(*parts.front())) + ", to " +
              archive::describe_state(archive::end_of(*history)) + ".");
    for (const archive::HistoryPtr& part : parts) TRY(printer.print(archive.store(), *part));
  }
  if (printer.skipped() == 0 || call.settings.archive.accepts_less) return {};
  return fail(Errc::kCorrupt,
              "changes are missing above, because files are missing or cannot be read; add "
              "--accept-less to accept an incomplete list");
}

}  // namespace

cli::Command log_command(const Settings& settings, const World& world) {
  const auto flags = std::make_shared<LogFlags>();
  return {.use = "log <archive> [prefix] [options]",
          .summary = "Prints when keys were written and deleted",
          .description = kArchiveLogHelp,
          .flags = {{.name = "from",
                     .value = &flags->from,
                     .help = "List only changes after this time or revision"},
                    {.name = "to",
                     .value = &flags->to,
                     .help = "List only changes up to this time or revision"}},
          .run = on_archive({0, 1, "archive log requires an archive, and takes at most one prefix"},
                            settings, world, [flags](const ArchiveCall& call) {
                              return outcome_of(print_changes(call, *flags));
                            })};
}

}  // namespace etcd::utl
