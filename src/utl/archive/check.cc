#include "utl/archive/check.h"

#include <algorithm>
#include <set>
#include <string>
#include <vector>

#include "archive/checker.h"
#include "archive/fetched_log.h"
#include "archive/succession.h"
#include "archive/time_stamp.h"
#include "cli/output.h"
#include "cli/spool.h"
#include "cli/terminal.h"
#include "utl/archive/opened_archive.h"
#include "utl/printing.h"
#include "utl/report.h"

namespace etcd::utl {

namespace {

constexpr std::string_view kArchiveCheckHelp =
    R"(Verifies that an archive can be restored, and reports damaged or missing files.
It does not change the archive, but needs temporary space for a copy of the database.

Examples:
  etcdutl archive check --settings-from etcd.service)";

// Returns a text like "revision 17 of 2027-01-31T10:14:59.000Z".
std::string text_of_state(Revision revision, std::int64_t time_ms) {
  return "revision " + std::to_string(revision.value) + " of " + archive::time_text(time_ms);
}

// Files from before the encryption need no key, and the key does not read them.
std::set<std::string> paths_before_encryption(const archive::History& history) {
  const archive::Base* const newest = archive::newest_base(history);
  if (newest == nullptr || newest->lock != archive::Lock::kNone) return {};
  std::set<std::string> paths;
  for (const archive::Base& base : history.bases) {
    if (base.lock == archive::Lock::kNotEncrypted) paths.insert(base.folder);
  }
  for (const archive::LogFile& file : history.logs) {
    if (file.lock == archive::Lock::kNotEncrypted) paths.insert(file.name);
  }
  return paths;
}

// Reads every copy and every log file that a restore may need, and continues after damage.
class ArchiveCheck {
 public:
  ArchiveCheck(const OpenedArchive& archive, const ArchiveCall& call)
      : archive_(archive), world_(call.world), report_(call.settings) {}

  Status run() {
    Status checked = check_all();
    report_.json().field("ok", checked.has_value()).field_if("faults", faults_);
    report_.finish();
    return checked;
  }

 private:
  Status check_all() {
    TRY_ASSIGN(const auto all, archive_.histories());
    TRY_ASSIGN(const auto selected, archive_.select(all));
    for (const archive::HistoryPtr& history : selected) {
      if (all.size() > 1) say("Checking " + describe_history(*history, all) + ".");
      TRY_ASSIGN(const auto parts,
                 archive::with_older_branches(archive_.store(), archive_.catalog(), history));
      for (const archive::HistoryPtr& part : parts) TRY(check_history(*part, part == history));
    }
    const auto newest = archive_.find();
    if (!newest && newest.error().code == Errc::kInvalid) {
      // It is normal that the history from before a restore stays.
      if (has_two_of_one_cluster(archive::current_histories(selected))) return fail(newest.error());
      say("A restore needs a choice: " + newest.error().detail);
    }
    if (faults_.empty()) return {};
    return fail(Errc::kCorrupt, "the archive does not restore in full; faults: " +
                                    std::to_string(faults_.size()) + "; the first: " + faults_[0]);
  }

  static bool has_two_of_one_cluster(const std::vector<archive::HistoryPtr>& histories) {
    return std::ranges::any_of(histories, [&](const archive::HistoryPtr& one) {
      return std::ranges::count(histories, one->cluster, &archive::History::cluster) > 1;
    });
  }

  Status check_history(const archive::History& history, bool is_main) {
    const std::vector<archive::Stretch> stretches = archive::stretches_of(history);
    if (stretches.empty())
      add_fault("there is nothing to restore: the archive has no copy of the db");
    const archive::Reach first = archive::beginning_of(history);
    if (!stretches.empty() && first.revision < stretches.front().first->revision)
      say("No copy leads to the changes from " + text_of_state(first.revision, first.time_ms) +
          " up to the first copy.");
    skipped_paths_ = paths_before_encryption(history);
    for (const archive::Stretch& stretch : stretches)
      TRY(check_stretch(history, stretch, is_main && &stretch == &stretches.back()));
    return {};
  }

  Status check_stretch(const archive::History& history, const archive::Stretch& stretch,
                       bool is_newest) {
    const archive::Base* sound = nullptr;
    archive::History remainder = history;  // It knows which copies are damaged.
    for (archive::Base& base : remainder.bases) {
      if (!base.is_complete || base.index < stretch.first->index || base.index > stretch.end.index)
        continue;
      const auto hash = archive::check_copy(check_of(remainder, base));
      base.is_damaged = !hash;
      const Status checked =
          hash ? archive::check_log_before(check_of(remainder, base)) : fail(hash.error());
      if (hash) sound = &base;
      const std::string state = text_of_state(base.revision, base.time_ms);
      TRY(note_damage(history, checked, hash ? "the log before " + state : state));
      if (!checked) continue;
      say(state + ": " +
          (*hash ? "HashKV is " + std::to_string(**hash) + ", as on the running server"
                 : "the server has not said its HashKV"));
    }
    const std::string end = text_of_state(stretch.end.revision, stretch.end.time_ms);
    if (sound != nullptr) {
      const auto restored = archive::check_log_after(check_of(remainder, *sound));
      TRY(note_damage(history, restored ? Status() : fail(restored.error()),
                      "the log up to " + end));
      if (restored && is_newest && stretch.next == archive::Stretch::Next::kNothing)
        say("The archive restores up to " + text_of_state(restored->revision, restored->time_ms) +
            ".");
    }
    if (stretch.next == archive::Stretch::Next::kOutage)
      say("The archive has a gap after " + end + ", where the servers began with a new copy.");
    if (stretch.next == archive::Stretch::Next::kMissingFiles)
      add_fault("the archive has a gap after " + end + ": files are missing");
    return {};
  }

  archive::Check check_of(const archive::History& history, const archive::Base& base) const {
    return {.store = archive_.store(),
            .files = world_.files,
            .chain = history,
            .base = base,
            .db_path = cli::temporary_path(".db"),
            .progress = world_.progress};
  }

  // Returns the errors that say nothing about the archive's objects.
  Status note_damage(const archive::History& history, const Status& checked,
                     const std::string& what) {
    if (checked || !archive::is_unreadable(checked.error())) return checked;
    if (skipped_paths_.contains(checked.error().path)) {
      say(what + ": not encrypted; check it with --key-file=''");
      return {};
    }
    TRY_ASSIGN(const bool has_expired,
               archive::has_expired(archive_.store(), history, checked.error()));
    if (has_expired) {
      say(what + ": expired during the check");
      return {};
    }
    add_fault(what + " does not restore: " + cli::printable(describe(checked.error())));
    return {};
  }

  void add_fault(const std::string& text) {
    faults_.push_back(text);
    say("Fault: " + text);
  }

  void say(const std::string& line) const {
    report_.line(line);
    (void)cli::flush();
  }

  const OpenedArchive& archive_;
  const World& world_;
  Report report_;
  std::set<std::string> skipped_paths_;
  std::vector<std::string> faults_;
};

Status check_archive(const ArchiveCall& call) {
  const archive::Listing all{.first = {.revision = Revision(0)}, .omits_joined_files = true};
  TRY_ASSIGN(const OpenedArchive archive, OpenedArchive::open(call, all));
  return ArchiveCheck(archive, call).run();
}

}  // namespace

cli::Command check_command(const Settings& settings, const World& world) {
  return {.use = "check <archive>",
          .summary = "Verifies that an archive can be restored",
          .description = kArchiveCheckHelp,
          .run = on_archive({0, 0, "archive check requires exactly one argument"}, settings, world,
                            [](const auto& call) { return outcome_of(check_archive(call)); })};
}

}  // namespace etcd::utl
