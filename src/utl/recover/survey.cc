#include "utl/recover/survey.h"

#include <algorithm>
#include <chrono>
#include <optional>
#include <thread>
#include <utility>
#include <vector>

#include "bolt/read_file.h"
#include "cli/output.h"
#include "cli/terminal.h"
#include "datadir/paths.h"
#include "datadir/stored_state.h"
#include "policy/quorum/quorum_assessment.h"
#include "policy/repair/note.h"
#include "utl/printing.h"
#include "utl/recover/peer_probe.h"

namespace etcd::utl {

namespace {

constexpr std::chrono::milliseconds kRecoverPollInterval{50};

std::string describe_answer(const policy::Survivor& one) {
  using Answer = policy::Survivor::Answer;
  switch (one.answer) {
    case Answer::kNone: return "no answer";
    case Answer::kUnknownLog: return "runs, state unknown";
    case Answer::kOtherMember: return "replaced by another member";
    case Answer::kOtherCluster: return "runs in another cluster";
    case Answer::kNoLog: return std::string(node::name_of(one.condition)) + ", no log";
    case Answer::kLog:
      if (one.is_rolled_back) return "rolled back";
      return one.has_data() ? std::string(node::name_of(one.condition)) : "no data";
  }
  return {};
}

std::string role_of(const policy::Survivor& one) {
  if (one.is_removed) return "removed";
  return one.member.is_learner ? "learner" : "voter";
}

class Surveyor {
 public:
  Surveyor(const std::string& folder, const GivenPaths& given, base::Duration timeout,
           const World& world)
      : folder_(folder), given_(given), timeout_(timeout), world_(world) {}

  Result<SurvivorSurvey> run() && {
    TRY(check_no_repair());
    TRY(read_member());
    return std::move(found_);
  }

 private:
  using SteadyClock = std::chrono::steady_clock;

  // Only the note may know that the member was removed, is fenced, or has given up its id.
  Status check_no_repair() {
    TRY_ASSIGN(const policy::RepairNote note, policy::read_note(world_.files, folder_));
    is_removed_ = note.pending && note.pending->fault.finder == node::Finder::kRemoved;
    found_.is_fenced = note.has_fence();
    found_.is_rolled_back = note.is_rolled_back();
    if (!note.pending || is_removed_ || found_.is_fenced) return {};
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
    found_.is_running = !db && db.error().code == Errc::kLocked;
    if (!db && !found_.is_running) return fail(db.error());
    if (found_.is_running) {
      TRY_ASSIGN(found_.survivors, wait_for_fresh_answers());
      return read_log(found_.survivors.paths);
    }
    const auto stale = files_.read_survivors().value_or(policy::Survivors());
    TRY(read_log(stale.paths));
    auto described = policy::describe_stopped_member(
        *db, found_.log,
        datadir::read_v2_store(world_.files, datadir::Paths(folder_).snap, found_.log.snapshot));
    if (!described) {
      return fail(described.error().code,
                  describe(described.error()) + "; check --wal-dir, or start the server first");
    }
    described->paths = found_.survivors.paths;
    described->last_contact = stale.last_contact;
    found_.survivors = std::move(*described);
    for (policy::Survivor& one : found_.survivors.members) {
      if (one.member.id != found_.survivors.self) continue;
      one.is_removed = one.is_removed || is_removed_;
      if (found_.is_fenced) one.condition = node::Condition::kDiffers;
      one.is_rolled_back = found_.is_rolled_back;
    }
    ask_others();
    return {};
  }

  Status read_log(policy::ServerPaths paths) {
    if (!given_.wal_folder.empty()) paths.wal_folder = given_.wal_folder;
    if (!given_.archive.empty()) paths.archive = given_.archive;
    if (given_.has_key_flag || !given_.archive_key_file.empty())
      paths.archive_key_file = given_.archive_key_file;
    const std::string folder =
        paths.wal_folder.empty() ? datadir::Paths(folder_).wal : paths.wal_folder;
    found_.survivors.paths = std::move(paths);
    auto log = wal::read_contents(world_.files, folder, policy::kMaxApplyLag);
    if (!log) {
      const bool is_missing = log.error().code == Errc::kNotExist;
      return fail(log.error().code, "cannot read the WAL in " + folder + ": " +
                                        describe(log.error()) +
                                        (is_missing ? "; if it is elsewhere, give --wal-dir" : ""));
    }
    found_.log = std::move(*log);
    return {};
  }

  void ask_others() {
    std::vector<cluster::Member> others;
    for (const policy::Survivor& one : found_.survivors.members) {
      if (one.member.id != found_.survivors.self) others.push_back(one.member);
    }
    for (const node::MemberReport& report : probe_members(found_.survivors.cluster, others)) {
      *std::ranges::find(found_.survivors.members, report.member, &policy::Survivor::member) =
          policy::survivor_of(report);
    }
  }

  // The survey that causes the second change has begun after the first, and so after this call.
  Result<policy::Survivors> wait_for_fresh_answers() const {
    std::optional<std::uint64_t> round;
    if (const auto first = files_.read_survivors()) round = first->round;
    auto since = SteadyClock::now();
    for (int changes = 0; timeout_.count() == 0 || SteadyClock::now() - since < timeout_;) {
      TRY(pause_for_server(world_));
      auto survivors = files_.read_survivors();
      if (!survivors || std::exchange(round, survivors->round) == survivors->round) continue;
      if (++changes == 2) return survivors;
      since = SteadyClock::now();
    }
    return fail(Errc::kInvalid,
                "refused: the server runs and reports no lost quorum. If the server has a leader, "
                "a quorum is alive. If the server is Go's etcd, or its disk is full, stop it and "
                "run this command again");
  }

  const std::string& folder_;
  const GivenPaths& given_;
  const base::Duration timeout_;
  const World& world_;
  const std::string db_path_ = datadir::Paths(folder_).db;
  const policy::RecoveryFiles files_{world_.files, folder_};
  bool is_removed_ = false;  // The note says so. The member's log may end before the removal.
  SurvivorSurvey found_;
};

}  // namespace

Result<SurvivorSurvey> survey_survivors(const std::string& folder, const GivenPaths& given,
                                        base::Duration timeout, const World& world) {
  return Surveyor(folder, given, timeout, world).run();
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

Status pause_for_server(const World& world) {
  std::this_thread::sleep_for(kRecoverPollInterval);
  return world.progress(0, 0);
}

}  // namespace etcd::utl
