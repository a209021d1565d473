#include "utl/recover_command.h"

#include <algorithm>
#include <chrono>
#include <memory>
#include <optional>
#include <string>
#include <thread>
#include <utility>
#include <vector>

#include "apply/snapshot.h"
#include "archive/folder_store.h"
#include "archive/known_writers.h"
#include "archive/time_stamp.h"
#include "base/clock.h"
#include "base/url.h"
#include "base/whole_file.h"
#include "bolt/read_file.h"
#include "cli/output.h"
#include "cli/terminal.h"
#include "datadir/paths.h"
#include "mvcc/revision_bump.h"
#include "node/v2_data.h"
#include "policy/quorum/quorum_assessment.h"
#include "policy/repair/note.h"
#include "restore/founding.h"
#include "restore/known_revisions.h"
#include "utl/file_owner.h"
#include "utl/past_commands.h"
#include "utl/peer_probe.h"
#include "utl/printing.h"
#include "utl/recover_archive.h"
#include "utl/recover_witness.h"
#include "utl/server_settings.h"

namespace etcd::utl {

namespace {

using OrderStep = policy::RecoveryOrder::Step;
using SteadyClock = std::chrono::steady_clock;

constexpr std::chrono::milliseconds kRecoverPollInterval{50};
// A server needs three surveys at most to confirm an order, and then opens its db twice.
constexpr std::chrono::seconds kRestartTimeout{90};
constexpr std::uint64_t kMaxWriterListBytes = 1 << 20;
constexpr std::uint64_t kMaxRecoveryBump = std::uint64_t{1} << 60;

struct RecoverFlags {
  bool yes = false;
  bool ignores_archive = false;
  std::uint64_t revision_bump = 0;
  policy::ServerPaths paths;
};

std::string describe_answer(const policy::Survivor& one) {
  using Answer = policy::Survivor::Answer;
  switch (one.answer) {
    case Answer::kNone: return "no answer";
    case Answer::kUnknownLog: return "runs, state unknown";
    case Answer::kOtherMember: return "replaced by another member";
    case Answer::kOtherCluster: return "runs in another cluster";
    case Answer::kNoLog: return std::string(node::name_of(one.condition)) + ", no log";
    case Answer::kLog:
      return one.has_data() ? std::string(node::name_of(one.condition)) : "no data";
  }
  return {};
}

std::string role_of(const policy::Survivor& one) {
  if (one.is_removed) return "removed";
  return one.member.is_learner ? "learner" : "voter";
}

std::string survivors_table(const policy::Survivors& survivors) {
  std::vector<std::vector<std::string>> rows;
  for (const policy::Survivor& one : survivors.members) {
    const bool has_log = one.last.index != LogIndex(0);
    rows.push_back(
        {cluster::to_hex(one.member.id),
         cli::printable(one.member.name) + (one.member.id == survivors.self ? " (this one)" : ""),
         role_of(one), describe_answer(one), has_log ? std::to_string(one.last.term.value) : "",
         has_log ? std::to_string(one.last.index.value) : ""});
  }
  std::string text =
      cli::table({"id", "name", "role", "condition", "last term", "last index"}, rows);
  for (const policy::Survivor& one : survivors.members) {
    if (one.cause.empty()) continue;
    text += cli::printable("At the URL of " + policy::name_and_id(one.member) + ": " + one.cause) +
            "\n";
  }
  return text;
}

class Recover {
 public:
  Recover(std::string folder, const RecoverFlags& flags, const Settings& settings,
          const World& world)
      : folder_(std::move(folder)), flags_(flags), settings_(settings), world_(world) {}

  Status run() {
    TRY(check_no_repair());
    TRY(read_member());
    TRY_ASSIGN(policy::QuorumVerdict verdict, policy::assess(survivors_, log_));
    cli::print(survivors_table(survivors_));
    if (verdict.is_refusal()) return refuse(verdict);
    // The archive may show that another survivor has continued alone before.
    TRY(check_archive());
    witness_ = SurvivorsWitness::ask(world_.files, folder_, survivors_);
    if (witness_ && !witness_->finding().has_all_writes) verdict.is_due_to_witness = true;
    if (later_ || verdict.is_due_to_witness)
      verdict.kind = policy::QuorumVerdict::Kind::kMayLoseWrites;
    if (verdict.kind == policy::QuorumVerdict::Kind::kNothingLost) {
      print_proof();
    } else {
      print_loss(verdict);
    }
    cli::print_line("The revision will be bumped and marked compacted, so that clients notice.");
    find_highest_revision();
    print_warning();
    if (flags_.yes) return give_order(verdict);
    cli::print_line("Nothing was changed. With --yes, this member continues alone.");
    return {};
  }

 private:
  // Only the note may know that the member was removed, is fenced, or has given up its id.
  Status check_no_repair() {
    TRY_ASSIGN(const policy::RepairNote note, policy::read_note(world_.files, folder_));
    is_removed_ = note.pending && note.pending->fault.finder == node::Finder::kRemoved;
    is_fenced_ = note.has_fence();
    if (!note.pending || is_removed_ || is_fenced_) return {};
    if (note.has_consent()) {
      return fail(Errc::kInvalid,
                  "refused: 'etcdutl rejoin' has told this member to give up its data. To keep the "
                  "data, stop the server and run 'etcdutl rejoin " +
                      shell_word(folder_) + " --cancel'; then run this command again");
    }
    return fail(Errc::kInvalid, "refused: this member waits for a repair (" +
                                    cli::printable(note.pending->fault.detail) +
                                    "); use another survivor, or restore a backup");
  }

  // A running server holds the lock of its db.
  Status read_member() {
    if (const auto size = world_.files.file_size(db_path_); !size) {
      return fail(Errc::kInvalid,
                  "cannot read a member's data in " + folder_ + ": " + describe(size.error()));
    }
    const auto db = bolt::read_file(world_.files, db_path_);
    is_running_ = !db && db.error().code == Errc::kLocked;
    if (!db && !is_running_) return fail(db.error());
    if (is_running_) {
      TRY_ASSIGN(survivors_, wait_for_fresh_answers());
      return read_log(survivors_.paths);
    }
    const auto stale = files_.read_survivors().value_or(policy::Survivors());
    TRY(read_log(stale.paths));
    auto described = policy::describe_stopped_member(
        *db, log_, node::read_v2_store(world_.files, datadir::Paths(folder_).snap, log_.snapshot));
    if (!described) {
      return fail(described.error().code,
                  describe(described.error()) + "; check --wal-dir, or start the server first");
    }
    described->paths = survivors_.paths;
    described->last_contact = stale.last_contact;
    survivors_ = std::move(*described);
    for (policy::Survivor& one : survivors_.members) {
      if (one.member.id != survivors_.self) continue;
      one.is_removed = one.is_removed || is_removed_;
      if (is_fenced_) one.condition = node::Condition::kDiffers;
    }
    ask_others();
    return {};
  }

  // Flags win over the server's paths, which may be those of a container.
  Status read_log(policy::ServerPaths paths) {
    const policy::ServerPaths& given = flags_.paths;
    if (!given.wal_folder.empty()) paths.wal_folder = given.wal_folder;
    if (!given.archive.empty()) paths.archive = given.archive;
    if (!given.archive_key_file.empty()) paths.archive_key_file = given.archive_key_file;
    const std::string folder =
        paths.wal_folder.empty() ? datadir::Paths(folder_).wal : paths.wal_folder;
    survivors_.paths = std::move(paths);
    auto log = wal::read_contents(world_.files, folder, policy::kMaxApplyLag);
    if (!log) {
      const bool is_missing = log.error().code == Errc::kNotExist;
      return fail(log.error().code, "cannot read the WAL in " + folder + ": " +
                                        describe(log.error()) +
                                        (is_missing ? "; if it is elsewhere, give --wal-dir" : ""));
    }
    log_ = std::move(*log);
    return {};
  }

  void ask_others() {
    std::vector<cluster::Member> others;
    for (const policy::Survivor& one : survivors_.members) {
      if (one.member.id != survivors_.self) others.push_back(one.member);
    }
    for (const node::MemberReport& report : probe_members(survivors_.cluster, others)) {
      *std::ranges::find(survivors_.members, report.member, &policy::Survivor::member) =
          policy::survivor_of(report);
    }
  }

  // The survey that causes the second change has begun after the first, and so after this call.
  Result<policy::Survivors> wait_for_fresh_answers() const {
    const base::Duration timeout = settings_.lock_timeout;
    std::optional<std::uint64_t> round;
    if (const auto first = files_.read_survivors()) round = first->round;
    auto since = SteadyClock::now();
    for (int changes = 0; timeout.count() == 0 || SteadyClock::now() - since < timeout;) {
      TRY(pause());
      auto survivors = files_.read_survivors();
      if (!survivors || std::exchange(round, survivors->round) == survivors->round) continue;
      if (++changes == 2) return survivors;
      since = SteadyClock::now();
    }
    return fail(Errc::kInvalid,
                "refused: the server runs and reports no lost quorum. If it has a leader, a quorum "
                "is alive. If it is Go's etcd or an older release, or its disk is full, stop it "
                "and run this command again");
  }

  Status pause() const {
    std::this_thread::sleep_for(kRecoverPollInterval);
    return world_.progress(0, 0);
  }

  Status refuse(const policy::QuorumVerdict& verdict) const {
    std::string text = "refused: " + policy::describe_refusal(verdict, survivors_.members);
    const auto is_unknown = [](auto& one) {
      return one.answer == policy::Survivor::Answer::kUnknownLog;
    };
    if (!is_running_ && std::ranges::any_of(survivors_.members, is_unknown))
      text += ". Members with TLS show their logs only to a running server";
    return fail(Errc::kInvalid, cli::printable(text));
  }

  // A member that has lost its disk may have continued alone before that.
  void print_proof() const {
    if (witness_) {
      return cli::print_line(
          "Nothing acknowledged is lost unless another member was recovered or restored, or this "
          "disk is an older copy: " +
          cli::printable(witness_->finding().text) + ".");
    }
    std::vector<std::string> missing;
    for (const policy::Survivor& one : survivors_.members) {
      if (one.has_data()) continue;
      missing.push_back(one.member.name.empty() ? cluster::to_hex(one.member.id) : one.member.name);
    }
    cli::print_line("Nothing acknowledged is lost unless " +
                    cli::printable(base::join(missing, " or ")) +
                    " has continued alone: every quorum includes a survivor.");
  }

  std::string witness_reason() const {
    return witness_ ? cli::printable(witness_->finding().text) + "."
                    : "the missing voter may have won the witness's ticket, and continued alone.";
  }

  void print_loss(const policy::QuorumVerdict& verdict) const {
    if (is_fenced_) {
      return cli::print_line(
          "This member is fenced. Its data becomes the cluster's, and writes that only the other "
          "members have will be lost.");
    }
    const Revision kept = later_ ? later_->revision : survivors_.revision;
    cli::print_line(
        "Writes after revision " + std::to_string(kept.value) + " may be lost: " +
        (later_ ? "the archive shows that the cluster has continued without this member."
         : survivors_.own()->is_removed ? "the cluster has removed this member."
         : verdict.is_due_to_witness    ? witness_reason()
         : verdict.is_due_to_change
             ? "the survivors do not meet every quorum of an earlier or later membership."
             : "the missing members are a quorum by themselves."));
    // A replica has no note, so it does not know the ticket.
    if (witness_ ? witness_->finding().ticket.state == ticket::Ticket::State::kMissing
                 : verdict.is_due_to_witness)
      cli::print_line("Without the ticket, the recovery cannot stop the other member if it runs.");
    if (survivors_.last_contact.count() > 0) {
      cli::print_line("This member's last contact with a leader was at " +
                      archive::time_text(survivors_.last_contact.count()) + ".");
    } else {
      cli::print_line("This member last wrote to its database at " +
                      archive::time_text(archive::file_changed_ms(db_path_)) + ".");
    }
  }

  // A restore writes the file, too, but without writers.
  bool has_had_archive() const {
    const std::string path = datadir::Paths(folder_).archive_writers();
    if (!world_.files.exists(path)) return false;
    const auto json = base::read_whole_file(world_.files, path, kMaxWriterListBytes);
    const auto list = archive::read_writer_list(json.value_or(""));
    return !list || !list->writers.empty();
  }

  Status check_archive() {
    if (flags_.ignores_archive || is_fenced_) return {};  // The archive has the other history.
    if (survivors_.paths.archive.empty()) {
      if (is_running_ || !has_had_archive()) return {};
      return fail(Errc::kInvalid,
                  "refused: this member has had an archive, which may hold later writes; give "
                  "--archive-to, or --ignore-archive");
    }
    auto later = look_for_later_writes(archived_survivor());
    if (!later) {
      return fail(Errc::kInvalid,
                  "refused: the archive may hold later writes, but " + survivors_.paths.archive +
                      " cannot be read: " + describe(later.error()) +
                      "; give --settings-from, which has the server's credentials, or --archive-to "
                      "and --key-file. --ignore-archive gives those writes up");
    }
    later_ = std::move(*later);
    if (!later_) return {};
    if (later_->is_growing)
      return fail(Errc::kInvalid, "refused: the archive is growing, so a quorum is alive");
    if (!later_->is_own) return refuse_archive("they may be those of a clone");
    cli::print_line("This member will continue with the archive's database.");
    return {};
  }

  // Clients may have seen the revisions of an archive whose writes are given up.
  void find_highest_revision() {
    Revision archived;
    const bool has_own_bump = flags_.revision_bump > 0;
    if (!survivors_.paths.archive.empty() && !(flags_.ignores_archive && has_own_bump)) {
      if (flags_.ignores_archive)
        cli::note("Reading the archive's highest revision; if that hangs, add --bump-revision.");
      archived = read_highest_revision(archived_survivor()).value_or(Revision());
    }
    highest_revision_ =
        std::max({archived, restore::bumped(survivors_.revision, flags_.revision_bump),
                  restore::highest_kept_revision(world_.files, datadir::Paths(folder_))});
    if (archived > Revision(0) || has_own_bump || highest_revision_ >= mvcc::kFirstLongRevision)
      return;
    cli::print_line(
        "If release 1.2.0 or an earlier release has recovered or restored another member, "
        "clients have seen higher revisions. In that case, add --bump-revision " +
        std::to_string(mvcc::kFirstLongRevision.value) + ".");
  }

  ArchivedSurvivor archived_survivor() const { return {survivors_, log_, folder_, world_}; }

  // Entries that are not applied count only if check_archive() has compared them with the archive.
  LogIndex index_shared_with_archive() const {
    if (later_) return later_->index;
    const bool is_checked = !flags_.ignores_archive && !survivors_.paths.archive.empty();
    return is_checked ? log_.last_index() : survivors_.applied;
  }

  Status refuse_archive(const std::string& reason) const {
    return fail(Errc::kInvalid, "refused: the archive has later writes, but " + reason +
                                    ". --ignore-archive gives up those writes. To keep them, "
                                    "stop the server and restore the archive:" +
                                    later_->restore_commands);
  }

  void print_warning() const {
    std::vector<std::string> others;
    for (const policy::Survivor& one : survivors_.members) {
      if (one.member.id != survivors_.self) others.push_back(policy::name_and_id(one.member));
    }
    cli::print_line("These members will be removed: " + cli::printable(base::join(others, ", ")) +
                    ".");
    cli::print_line(
        "Make sure that the missing ones are down, and not just cut off. Removed members that run "
        "and cannot reach this one may form a second cluster.");
    if (!survivors_.own()->member.is_learner) return;
    cli::print_line(
        "Voters that still run will exit as soon as they reach this member, so this is not a way "
        "to practise. Practise on a restored snapshot with other URLs.");
  }

  static policy::WallTime wall_time() {
    return std::chrono::floor<policy::WallTime>(
        std::chrono::nanoseconds(base::system_clock().wall_ns()));
  }

  // An earlier order must not find the db of this one half written.
  Status withdraw_earlier_order() const {
    const auto earlier = files_.read_order();
    if (!earlier || earlier->is_finished()) return {};
    if (is_running_ && earlier->step != OrderStep::kGiven && !earlier->has_expired(wall_time()))
      return fail(Errc::kInvalid, "refused: the server is carrying out an earlier order");
    TRY(world_.files.remove(files_.order_path()));
    if (earlier->uses_archived_db) (void)world_.files.remove(files_.archived_db_path());
    return {};
  }

  Status give_order(const policy::QuorumVerdict& verdict) const {
    TRY(withdraw_earlier_order());
    if (const Status taken = witness_ ? witness_->take_ticket() : Status(); !taken) {
      return fail(Errc::kInvalid, "refused: the witness's ticket cannot be taken: " +
                                      cli::printable(describe(taken.error())));
    }
    const auto set_owner = owner_keeper(base::parent_path(files_.order_path()));
    if (later_) {
      const std::string path = files_.archived_db_path();
      const Status fetched = fetch_archived_db(archived_survivor(), *later_, path);
      if (!fetched) return refuse_archive("no database was made: " + describe(fetched.error()));
      if (set_owner) TRY(set_owner(path));
      TRY(world_.files.sync_directory(base::parent_path(path)));
    }
    policy::RecoveryOrder order = policy::order_for(survivors_, verdict, wall_time());
    order.uses_archived_db = later_.has_value();
    order.highest_revision = highest_revision_;
    if (!is_fenced_) order.archive_writers = trusted_writers(archived_survivor());
    order.archived_index = index_shared_with_archive();
    TRY(files_.write_order(order, set_owner));
    if (is_running_) return wait_for_outcome(order);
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
    cli::note("The order is written; waiting for the server to restart.");
    for (const auto begun = SteadyClock::now();;) {
      TRY(pause());
      TRY_ASSIGN(const policy::RecoveryOrder order, files_.read_order());
      if (order.last != given.last || order.may_lose_writes != given.may_lose_writes)
        return fail(Errc::kInvalid, "another order has replaced this one");
      if (order.step == OrderStep::kDropped)
        return fail(Errc::kInvalid,
                    "the server has dropped the order: " + cli::printable(order.reason));
      if (order.step == OrderStep::kDone) {
        cli::print_line("This member continues alone, at revision " +
                        std::to_string(order.revision.value) + ".");
        return {};
      }
      const base::Duration limit =
          std::max<base::Duration>(settings_.lock_timeout, kRestartTimeout);
      if (settings_.lock_timeout.count() == 0 || SteadyClock::now() - begun < limit) continue;
      return fail(Errc::kTimeout, "the server has not finished; see its log. The order stays in " +
                                      files_.order_path());
    }
  }

  const std::string folder_;
  const RecoverFlags& flags_;
  const Settings& settings_;
  const World& world_;
  const std::string db_path_ = datadir::Paths(folder_).db;
  const policy::RecoveryFiles files_{world_.files, folder_};
  bool is_running_ = false;
  bool is_removed_ = false;  // The note says so. The member's log may end before the removal.
  bool is_fenced_ = false;
  policy::Survivors survivors_;
  wal::LogContents log_;
  std::optional<LaterWrites> later_;
  std::optional<SurvivorsWitness> witness_;
  Revision highest_revision_;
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
  if (found) found = complete_path(flags.paths.archive_key_file, server.key_file, "--key-file");
  return flags.ignores_archive ? Status() : found;
}

}  // namespace

cli::Command recover_command(Settings& settings, const World& world) {
  const auto flags = std::make_shared<RecoverFlags>();
  return {.use = "recover <data directory> [options]",
          .summary = "Says what a lost quorum costs, and lets a surviving member continue alone",
          .flags = {{.name = "yes",
                     .value = &flags->yes,
                     .help = "remove the other members; without it, nothing is changed"},
                    {.name = "settings-from",
                     .value = &settings.host.settings_from,
                     .help = kSettingsSources},
                    {.name = "wal-dir",
                     .value = &flags->paths.wal_folder,
                     .help = "the server's --wal-dir, if it is stopped or has other paths"},
                    {.name = "archive-to",
                     .value = &flags->paths.archive,
                     .help = "the server's --archive-to, likewise"},
                    {.name = "key-file",
                     .value = &flags->paths.archive_key_file,
                     .help = "the server's --archive-key-file, likewise"},
                    {.name = "bump-revision",
                     .value = &flags->revision_bump,
                     .help = "raise the revision by at least this number"},
                    {.name = "ignore-archive",
                     .value = &flags->ignores_archive,
                     .help = "do not look for later writes in the archive"}},
          .run = [flags, &settings, &world](const cli::Arguments& words) -> cli::Outcome {
            const std::string& source = settings.host.settings_from;
            if (words.count() > 1 || (words.count() == 0 && source.empty()))
              return cli::bad_arguments("recover requires one data folder");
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
