#include "utl/archive/listing.h"

#include <algorithm>
#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "archive/succession.h"
#include "archive/time_stamp.h"
#include "base/go_text.h"
#include "base/json_writer.h"
#include "cli/output.h"
#include "cluster/member.h"
#include "utl/archive/opened_archive.h"
#include "utl/printing.h"

namespace etcd::utl {

namespace {

constexpr std::string_view kArchiveListHelp =
    R"(Shows which times and revisions can be restored.
Each row is a chain: the files written by one server process. You can restore any moment between
the FROM and TO times of a row.

Examples:
  etcdutl archive list --settings-from etcd.service)";

struct ListedSpan {
  ClusterId cluster = {};
  std::string history = {};
  std::uint32_t chain = 0;  // Its first base lies in the chain of this number.
  archive::Reach first = {};
  archive::Reach end = {};
  std::size_t bases = 0;
  std::size_t checked = 0;
  std::uint64_t bytes = 0;
  bool is_live = false;
};

void count_objects(const archive::History& history, ListedSpan& span) {
  for (const archive::Base& base : history.bases) {
    if (base.index < span.first.index || base.index > span.end.index) continue;
    span.bytes += base.size;
    if (base.is_complete) ++span.bases;
    if (base.is_complete && base.is_checked) ++span.checked;
  }
  for (const archive::LogFile& file : history.logs) {
    if (file.to > span.first.index && file.to <= span.end.index) span.bytes += file.size;
  }
}

// Warns of what the lines do not show.
std::vector<ListedSpan> spans_of(const archive::History& history, const std::string& id,
                                 const std::vector<archive::Chain>& catalog) {
  using Next = archive::Stretch::Next;
  const std::string warning = "Warning: in history " + id + ", ";
  std::vector<ListedSpan> spans;
  Next before = Next::kNothing;
  for (const archive::Stretch& stretch : archive::stretches_of(history)) {
    if (std::exchange(before, stretch.next) != Next::kNotListed) {
      spans.push_back({.cluster = history.cluster,
                       .history = id,
                       .chain = archive::find_chain(catalog, stretch.first->chain)->number,
                       .first = stretch.first->state()});
    }
    spans.back().end = stretch.end;
    if (stretch.next == Next::kMissingFiles)
      cli::note(warning + "files are missing after " + archive::describe_state(stretch.end));
  }
  for (ListedSpan& span : spans) count_objects(history, span);
  const archive::Base* const newest = archive::newest_base(history);
  if (newest == nullptr) cli::note(warning + "there is no copy of the database to restore from");
  if (newest != nullptr && newest->lock == archive::Lock::kEncrypted)
    cli::note(warning + "the newest files are encrypted, and need --key-file");
  if (history.listed_from > LogIndex())
    cli::note(warning +
              "there are too many older log files to list, so their gaps and sizes are not shown");
  return spans;
}

std::vector<std::string> row_of(const ListedSpan& span) {
  return {cluster::to_hex(span.cluster),
          std::to_string(span.chain),
          archive::time_text(span.first.time_ms),
          archive::time_text(span.end.time_ms),
          std::to_string(span.first.revision.value),
          std::to_string(span.end.revision.value),
          std::to_string(span.bases),
          std::to_string(span.checked),
          base::human_bytes(span.bytes),
          span.history};
}

void append_json(base::JsonWriter& json, const ListedSpan& span) {
  json.begin_object();
  json.key("clusterID").text(cluster::to_hex(span.cluster));
  json.key("chain").number(span.chain);
  json.key("firstTime").text(archive::time_text(span.first.time_ms));
  json.key("lastTime").text(archive::time_text(span.end.time_ms));
  json.key("firstRevision").number(span.first.revision.value);
  json.key("lastRevision").number(span.end.revision.value);
  json.key("bases").number(span.bases);
  json.key("checkedBases").number(span.checked);
  json.key("bytes").number(span.bytes);
  json.key("history").text(span.history);
  json.key("live").boolean(span.is_live);
  json.end_object();
}

// Columns of equal width, as people read them in a terminal.
std::string columns(const std::vector<std::vector<std::string>>& rows) {
  std::vector<std::size_t> widths(rows.front().size());
  for (const auto& row : rows) {
    for (std::size_t i = 0; i < row.size(); ++i) widths[i] = std::max(widths[i], row[i].size());
  }
  std::string text;
  for (const auto& row : rows) {
    std::string line;
    for (std::size_t i = 0; i < row.size(); ++i)
      line += row[i] + std::string(widths[i] - row[i].size() + 2, ' ');
    text += line.erase(line.find_last_not_of(' ') + 1) + "\n";
  }
  return text;
}

std::string print_spans(const std::vector<ListedSpan>& spans, cli::Format format) {
  const std::vector<std::string> titles = {"CLUSTER",        "CHAIN",         "FROM",   "TO",
                                           "FIRST REVISION", "LAST REVISION", "COPIES", "CHECKED",
                                           "SIZE",           "HISTORY"};
  std::vector<std::vector<std::string>> rows;
  base::JsonWriter json;
  json.begin_array();
  for (const ListedSpan& span : spans) {
    rows.push_back(row_of(span));
    append_json(json, span);
  }
  if (format == cli::Format::kJson) return json.end_array().take() + "\n";
  if (format == cli::Format::kTable) return cli::table(titles, rows);
  rows.insert(rows.begin(), titles);
  return columns(rows);
}

Status list_archive(const ArchiveCall& call, cli::Format format) {
  TRY_ASSIGN(const OpenedArchive archive, OpenedArchive::open(call, {.omits_joined_files = true}));
  TRY_ASSIGN(const auto all, archive.histories());
  TRY_ASSIGN(const auto selected, all.empty() ? all : archive.select(all));
  std::vector<ListedSpan> spans;
  for (const archive::HistoryPtr& history : selected) {
    TRY_ASSIGN(const auto parts,
               archive::with_older_branches(archive.store(), archive.catalog(), history));
    for (const archive::HistoryPtr& part : parts) {
      const auto more = spans_of(*part, archive::id_among(*history, all), archive.catalog());
      spans.insert(spans.end(), more.begin(), more.end());
      if (part == history && !more.empty())
        spans.back().is_live = archive::is_live(*history, all, wall_ms());
    }
  }
  cli::print(print_spans(spans, format));
  if (spans.empty()) {
    call.world.log.warn(
        "nothing here can be restored; an encrypted archive needs --key-file, others must do "
        "without");
  }
  return {};
}

}  // namespace

cli::Command list_command(const Settings& settings, const World& world) {
  return {.use = "list <archive>",
          .summary = "Shows which times and revisions can be restored",
          .description = kArchiveListHelp,
          .run = on_archive({0, 0, "archive list requires exactly one argument"}, settings, world,
                            [](const ArchiveCall& call) -> cli::Outcome {
                              TRY_ASSIGN(const auto format, format_of(call.settings.format));
                              return outcome_of(list_archive(call, format));
                            })};
}

}  // namespace etcd::utl
