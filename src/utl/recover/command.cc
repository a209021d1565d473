#include "utl/recover/command.h"

#include <algorithm>
#include <chrono>
#include <memory>
#include <optional>
#include <string>

#include "archive/folder_store.h"
#include "archive/known_writers.h"
#include "base/clock.h"
#include "base/data_files.h"
#include "base/volume.h"
#include "base/whole_file.h"
#include "bolt/read_file.h"
#include "cli/output.h"
#include "cli/terminal.h"
#include "datadir/kept_files.h"
#include "datadir/paths.h"
#include "policy/quorum/quorum_assessment.h"
#include "restore/known_revisions.h"
#include "utl/file_owner.h"
#include "utl/printing.h"
#include "utl/recover/archive.h"
#include "utl/recover/copy.h"
#include "utl/recover/plan.h"
#include "utl/recover/survey.h"
#include "utl/recover/witness.h"
#include "utl/service/server_settings.h"

namespace etcd::utl {

namespace {

using OrderStep = policy::RecoveryOrder::Step;
using SteadyClock = std::chrono::steady_clock;

// A server needs three surveys at most to confirm an order, and then opens its db twice.
constexpr std::chrono::seconds kRestartTimeout{90};
constexpr std::uint64_t kMaxWriterListBytes = 1 << 20;
constexpr std::uint64_t kMaxRecoveryBump = std::uint64_t{1} << 60;

constexpr std::string_view kRecoverDescription =
    R"(Rebuilds a cluster that has lost its quorum from one surviving member. Run it on one survivor's
host only, and first make sure that the missing members are really down.

Without --yes, this is a dry run, which tells you whether the recovery could lose writes. With
--yes, the survivor removes all other members, raises the revision and marks all earlier revisions
as compacted. If the archive has newer data, the survivor takes the archive's database, and keeps
its old database in member/damaged. Otherwise it changes its database in place, and the command
first copies that database to member/damaged if the member has room to run beside the copy. If it
has not, the command refuses for a fenced survivor, or with --keep-copy.

Examples:
  etcdutl recover --settings-from etcd.service
  etcdutl recover --settings-from etcd.service --yes

See docs/emergencies/recover.md#lost-quorum.)";

struct RecoverFlags {
  bool yes = false;
  bool ignores_archive = false;
  bool keeps_copy = false;
  bool is_keep_copy_given = false;
  std::uint64_t revision_bump = 0;
  GivenPaths paths;
};

class Recover {
 public:
  Recover(const std::string& folder, const RecoverFlags& flags, const Settings& settings,
          const World& world)
      : paths_(folder), flags_(flags), settings_(settings), world_(world) {}

  Status run() {
    Status done = plan_and_request();
    if (has_prepared_db_) (void)world_.files.remove(prepared_db_);
    return done;
  }

 private:
  Status plan_and_request() {
    TRY_ASSIGN(survey_,
               survey_survivors(paths_.data, flags_.paths, settings_.lock_timeout, world_));
    TRY(read_own_facts());
    cli::print(survivors_table(survey_.survivors));
    TRY(read_remote_facts());
    if (flags_.yes && facts_.keeps_copy()) TRY(copy_own_data());
    read_order_and_time();
    TRY_ASSIGN(const RecoveryPlan plan, plan_recovery(facts_));
    for (const std::string& line : plan.lines) cli::print_line(line);
    if (flags_.yes) return give_order(plan.order);
    cli::print_line("Nothing was changed. With --yes, this member continues alone.");
    return {};
  }

  Status read_own_facts() {
    TRY_ASSIGN(const policy::QuorumVerdict verdict, policy::assess(survey_.survivors, survey_.log));
    facts_ = {.ignores_archive = flags_.ignores_archive,
              .revision_bump = flags_.revision_bump,
              .survivors = survey_.survivors,
              .verdict = verdict,
              .is_running = survey_.is_running,
              .is_fenced = survey_.is_fenced && !survey_.is_rolled_back,
              .has_had_archive = has_had_archive(),
              .db_changed = policy::WallTime(archive::file_changed_ms(paths_.db)),
              .db_bytes = db_bytes(),
              .free_bytes = free_bytes(),
              .highest_kept_revision = restore::highest_kept_revision(world_.files, paths_)};
    if (flags_.is_keep_copy_given) facts_.wants_copy = flags_.keeps_copy;
    return {};
  }

  std::uint64_t db_bytes() const {
    std::uint64_t bytes = world_.files.file_size(paths_.db).value_or(0);
    (void)bolt::read_file_in_use(world_.files, paths_.db, [&](const bolt::ReadTx& db) {
      bytes = db.size_bytes();
      return Status();
    });
    return bytes;
  }

  // A new copy replaces the file that an interrupted command has left.
  std::uint64_t free_bytes() const {
    const auto size_of = [&](const std::string& path) {
      return world_.files.file_size(path).value_or(0);
    };
    const std::uint64_t held = size_of(paths_.recovery_db() + data_files::kSecondWriterSuffix) +
                               size_of(base::join_path(paths_.snap, data_files::kReserve));
    const std::uint64_t free = base::free_bytes_in(paths_.snap);  // The maximum if it is unknown.
    return std::max(free, free + held);
  }

  // Each of these reads can take long, so a refusal skips the remaining reads.
  Status read_remote_facts() {
    TRY(check_may_recover(facts_));
    const ArchivedSurvivor member{survey_.survivors, survey_.log, paths_.data, world_,
                                  flags_.paths.has_key_flag};
    const bool has_archive = !survey_.survivors.paths.archive.empty();
    if (has_archive && facts_.considers_archive()) facts_.later = look_for_later_writes(member);
    TRY(check_may_recover(facts_));
    if (const std::optional<LaterWrites>& later = *facts_.later) {
      cli::note("Fetching the archive's database, to compare it with this member's data.");
      has_prepared_db_ = true;
      facts_.containment = fetch_archived_db(member, *later, prepared_db_);
      TRY(check_may_recover(facts_));
    }
    if (has_archive && !(flags_.ignores_archive && flags_.revision_bump > 0)) {
      if (flags_.ignores_archive)
        cli::note("Reading the archive's highest revision; if that hangs, add --bump-revision.");
      facts_.highest_archived_revision = read_highest_revision(member).value_or(Revision());
    }
    facts_.archive_writers = trusted_writers(member);
    witness_ = SurvivorsWitness::ask(world_.files, paths_.data, survey_.survivors);
    if (witness_) facts_.witness = witness_->finding();
    return {};
  }

  // The order holds only while the log is unchanged, so the copy cannot become outdated.
  Status copy_own_data() {
    TRY(check_space_for_copy(facts_));
    cli::note("Copying this member's data.");
    has_prepared_db_ = true;
    const Status copied =
        copy_survivor_data(world_.files, paths_, survey_.log, prepared_db_, world_.progress);
    if (copied || copied.error().code == Errc::kCanceled) return copied;
    if (copied.error().code != Errc::kNoSpace || facts_.needs_copy())
      return refuse_without_copy(describe(copied.error()));
    facts_.free_bytes = 0;  // A quota does not show in advance.
    has_prepared_db_ = false;
    return world_.files.exists(prepared_db_) ? world_.files.remove(prepared_db_) : Status();
  }

  // These facts come last, since they change while a database is fetched or copied.
  void read_order_and_time() {
    const auto earlier = files_.read_order();
    if (earlier && !earlier->is_finished()) facts_.earlier_order = *earlier;
    facts_.now = std::chrono::floor<policy::WallTime>(
        std::chrono::nanoseconds(base::system_clock().wall_ns()));
  }

  // A restore writes the file, too, but without writers.
  bool has_had_archive() const {
    const std::string path = paths_.archive_writers();
    if (!world_.files.exists(path)) return false;
    const auto json = base::read_whole_file(world_.files, path, kMaxWriterListBytes);
    const auto list = archive::read_writer_list(json.value_or(""));
    return !list || !list->writers.empty();
  }

  // An earlier order must not find the db of the new order.
  Status withdraw_earlier_order() const {
    if (!facts_.earlier_order) return {};
    TRY(world_.files.remove(files_.order_path()));
    if (facts_.earlier_order->uses_archived_db)
      (void)world_.files.remove(files_.archived_db_path());
    return {};
  }

  Status give_order(const policy::RecoveryOrder& order) const {
    if (const Status taken = witness_ ? witness_->take_ticket() : Status(); !taken) {
      return fail(Errc::kInvalid, "refused: the witness's ticket cannot be taken: " +
                                      cli::printable(describe(taken.error())));
    }
    TRY(withdraw_earlier_order());
    const auto set_owner = owner_keeper(base::parent_path(files_.order_path()));
    if (order.uses_archived_db) {
      if (set_owner) TRY(set_owner(prepared_db_));
      TRY(world_.files.rename(prepared_db_, files_.archived_db_path()));
      TRY(world_.files.sync_directory(paths_.snap));
    } else if (facts_.keeps_copy()) {
      datadir::KeptFiles kept(world_.files, paths_);
      TRY_ASSIGN(const std::string set, kept.keep_copy(prepared_db_, order.kept_set(), set_owner));
      cli::print_line("The copy of this member's data is in " + cli::printable(set) + ".");
    }
    TRY(files_.write_order(order, set_owner));
    if (survey_.is_running) return wait_for_outcome(order);
    if (order.step == OrderStep::kConfirmed) {
      cli::print_line(
          "The order is written. A server that waits for a repair continues alone by itself. "
          "Otherwise start or restart the server, with etcd++, within one minute.");
      return {};
    }
    cli::print_line(
        "The order is written. Start the server, with etcd++, within ten minutes: it asks the "
        "others once more, and then continues alone.");
    return {};
  }

  // This must not touch the db's lock, which the restarting server needs.
  Status wait_for_outcome(const policy::RecoveryOrder& given) const {
    cli::note("The recovery is requested; waiting for the server to restart.");
    for (const auto begun = SteadyClock::now();;) {
      TRY(pause_for_server(world_));
      TRY_ASSIGN(const policy::RecoveryOrder order, files_.read_order());
      if (order.last != given.last || order.may_lose_writes != given.may_lose_writes)
        return fail(Errc::kInvalid, "another request has replaced this request");
      if (order.step == OrderStep::kDropped)
        return fail(Errc::kInvalid,
                    "the server has dropped the request: " + cli::printable(order.reason));
      if (order.step == OrderStep::kDone) {
        cli::print_line("This member continues alone, at revision " +
                        std::to_string(order.revision.value) + ".");
        return {};
      }
      const base::Duration limit =
          std::max<base::Duration>(settings_.lock_timeout, kRestartTimeout);
      if (settings_.lock_timeout.count() == 0 || SteadyClock::now() - begun < limit) continue;
      return fail(
          Errc::kTimeout,
          "the server has not finished; see its log. The request stays in " + files_.order_path());
    }
  }

  const datadir::Paths paths_;
  const RecoverFlags& flags_;
  const Settings& settings_;
  const World& world_;
  const policy::RecoveryFiles files_{world_.files, paths_.data};
  // The archive's database, or the copy of the member's. A dry run must not disturb an order that
  // is pending, or that is being prepared.
  const std::string prepared_db_ =
      paths_.recovery_db() +
      (flags_.yes ? data_files::kSecondWriterSuffix : data_files::kUnfinishedSuffix);
  bool has_prepared_db_ = false;
  SurvivorSurvey survey_;
  RecoveryFacts facts_;
  std::optional<SurvivorsWitness> witness_;
};

// Arguments and flags win over the settings.
Status take_settings(const std::string& source, base::FileSystem& files, std::string& folder,
                     RecoverFlags& flags) {
  TRY_ASSIGN(const ServerSettings server, read_own_server_settings(source, files));
  note_found_member(server);
  TRY(complete_path(folder, server.data_folder, "the data directory as an argument"));
  TRY(complete_path(flags.paths.wal_folder, server.wal_folder, "--wal-dir"));
  adopt_storage_variables(server);
  Status found = complete_path(flags.paths.archive, server.archive, "--archive-to");
  if (found && !flags.paths.has_key_flag)
    found = complete_path(flags.paths.archive_key_file, server.key_file, "--key-file");
  return flags.ignores_archive ? Status() : found;
}

}  // namespace

cli::Command recover_command(Settings& settings, const World& world) {
  const auto flags = std::make_shared<RecoverFlags>();
  return {.use = "recover <data directory> [options]",
          .summary = "Rebuilds a cluster that has lost its quorum from one surviving member",
          .description = kRecoverDescription,
          .flags = {{.name = "yes",
                     .value = &flags->yes,
                     .help = "Request the recovery. Without this flag, the command is a dry run"},
                    {.name = "settings-from",
                     .value = &settings.host.settings_from,
                     .help = kSettingsSources},
                    {.name = "wal-dir",
                     .value = &flags->paths.wal_folder,
                     .help = "The member's WAL directory, if it is outside the data directory"},
                    {.name = "archive-to",
                     .value = &flags->paths.archive,
                     .help = "The archive that may hold later writes: a directory or an s3:// URL"},
                    {.name = "key-file",
                     .value = &flags->paths.archive_key_file,
                     .help = "The file with the archive's encryption key, or '' to use no key",
                     .was_given = &flags->paths.has_key_flag},
                    {.name = "bump-revision",
                     .value = &flags->revision_bump,
                     .help = "Raise the revision by at least this number"},
                    {.name = "keep-copy",
                     .value = &flags->keeps_copy,
                     .help = "Keep a copy of the member's data (the default if it fits)",
                     .was_given = &flags->is_keep_copy_given},
                    {.name = "ignore-archive",
                     .value = &flags->ignores_archive,
                     .help = "Recover without the archive, and lose the writes that only it has"}},
          .run = [flags, &settings, &world](const cli::Arguments& words) -> cli::Outcome {
            const std::string& source = settings.host.settings_from;
            if (words.count() > 1 || (words.count() == 0 && source.empty()))
              return cli::bad_arguments("recover requires one data directory");
            if (settings.format != "simple" && settings.format != "table")
              return cli::bad_arguments("recover has no output format " + settings.format);
            if (flags->revision_bump > kMaxRecoveryBump)
              return cli::bad_arguments("--bump-revision is too large");
            std::string folder = words.count() == 1 ? words[0] : "";
            if (!source.empty())
              TRY(outcome_of(take_settings(source, world.files, folder, *flags)));
            return outcome_of(Recover(folder, *flags, settings, world).run());
          }};
}

}  // namespace etcd::utl
