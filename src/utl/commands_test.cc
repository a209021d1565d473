// Whole commands on a disk in memory. The test plays the member's server, or its cluster.
#include "utl/commands.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <atomic>
#include <thread>

#include "archive/folder_store.h"
#include "archive/testing/archived_replica.h"
#include "base/url.h"
#include "base/whole_file.h"
#include "bolt/read_file.h"
#include "cli/output.h"
#include "client/testing/fake_etcd.h"
#include "policy/quorum/quorum_assessment.h"
#include "policy/quorum/recovery_files.h"
#include "policy/repair/consent.h"
#include "restore/restore.h"
#include "utl/recover/archive.h"
#include "utl/restore/host.h"
#include "utl/testing/sample.h"
#include "wal/wal.h"

namespace etcd::utl {
namespace {

class CommandTest : public ::testing::Test {
 protected:
  // /m is a stopped member of a cluster of two, restored from /s.db.
  void restore_member() {
    static const std::string snapshot = testing::snapshot_bytes(*testing::member_with_history());
    testing::write_file(disk_, "/s.db", snapshot);
    testing::write_file(disk_, "/etcd.default", "ETCD_NAME=a\nETCD_DATA_DIR=/m\n");
    const MemberList members = {{"a", {"http://a:1"}}, {"b", {"http://b:1"}}};
    ASSERT_TRUE(restore::restore(disk_, *cluster::bootstrap(members, "token", "a"),
                                 {.snapshot = "/s.db", .data_folder = "/m"}, base::null_logger(),
                                 testing::kGoOn));
  }

  // Returns the exit status. Both outputs go to `output_`.
  int run(const std::string& line) {
    std::vector<std::string> words;
    for (const std::string_view word : base::split(line, ' ')) words.emplace_back(word);
    Settings settings;
    cli::Program tool = program(settings, world_);
    ::testing::internal::CaptureStdout();
    ::testing::internal::CaptureStderr();
    const int status = cli::run(tool, words);
    (void)cli::flush();
    output_ = ::testing::internal::GetCapturedStdout();
    output_ += ::testing::internal::GetCapturedStderr();
    return status;
  }
  ::testing::AssertionResult has_printed(std::string_view text) const {
    return ::testing::AssertionResult(output_.find(text) != std::string::npos) << output_;
  }
  ::testing::AssertionResult exits(int expected, const std::string& line, std::string_view text) {
    const int status = run(line);
    if (status == expected) return has_printed(text);
    return ::testing::AssertionFailure() << "status " << status << ": " << output_;
  }

  base::CrashFs disk_;
  const datadir::Paths paths_{"/m"};
  World world_{.files = disk_,
               .log = base::null_logger(),
               .resolve = [](const std::vector<std::string>& urls) { return urls; },
               .progress = testing::kGoOn};
  std::string output_;
};

TEST_F(CommandTest, RefusesToReplaceAMemberThatStoppedTooLateToBeRead) {
  restore_member();
  Settings settings;
  settings.host.settings_from = "/etcd.default";
  RestoreHost host(settings, world_);
  {
    const auto server = bolt::Db::open(disk_, paths_.db, apply::testing::small_db());
    ASSERT_TRUE(host.prepare_snapshot("/s.db"));
  }
  const auto members = host.choose_members({}, false);
  ASSERT_FALSE(members);
  EXPECT_EQ(members.error().detail, "the server has only just stopped; try again");
}

TEST_F(CommandTest, WarnsThatARestoreHasNotComparedAForeignWal) {
  restore_member();
  const auto warnings = [&] {
    Settings settings;
    settings.host.settings_from = "/etcd.default";
    ::testing::internal::CaptureStderr();
    EXPECT_TRUE(RestoreHost(settings, world_).prepare_snapshot("/s.db"));
    return ::testing::internal::GetCapturedStderr();
  };
  EXPECT_FALSE(warnings().contains("old WAL"));
  ASSERT_TRUE(disk_.remove_all(paths_.wal));
  ASSERT_TRUE(
      wal::Wal::create(disk_, paths_.wal, {MemberId(1), ClusterId(1)}, {.segment_bytes = 65536}));
  EXPECT_TRUE(warnings().contains("the old WAL cannot be used"));
}

TEST_F(CommandTest, WarnsIfACanceledRejoinHadBegun) {
  restore_member();
  ASSERT_TRUE(policy::give_consent(disk_, "/m", 1));
  EXPECT_TRUE(exits(0, "rejoin /m --cancel", "This member keeps its data"));
  EXPECT_FALSE(has_printed("Warning"));
  ASSERT_TRUE(policy::give_consent(disk_, "/m", 2));
  policy::RepairNote note = policy::read_note(disk_, "/m").value();
  note.pending->is_id_unknown = false;
  ASSERT_TRUE(policy::write_note(disk_, "/m", note));
  EXPECT_TRUE(exits(0, "rejoin /m --cancel", "Warning: the server had begun to rejoin"));
  EXPECT_FALSE(policy::read_note(disk_, "/m").value().has_consent());
}

class RecoverCommandTest : public CommandTest {
 protected:
  RecoverCommandTest() { restore_member(); }

  // Until then, the member counts as one without data.
  void log_an_election() {
    const wal::Snapshot from = wal::newest_snapshot(disk_, paths_.wal).value();
    const auto opened = wal::Wal::open(disk_, paths_.wal, from);
    raft::Entry entry;
    entry.term = Term(2);
    entry.index = from.index.next();
    const raft::HardState state{.term = entry.term, .vote = {}, .commit = entry.index};
    ASSERT_TRUE(opened && opened->wal->save(state, raft::Entries({entry})) && opened->wal->sync());
  }
  // The server reports a lost quorum whenever the command waits, and passes an order to `answer`.
  void start_server(const std::function<void(policy::RecoveryOrder&)>& answer) {
    log_an_election();
    const wal::LogContents log = wal::read_contents(disk_, paths_.wal).value();
    policy::Survivors survivors =
        policy::describe_stopped_member(bolt::read_file(disk_, paths_.db).value(), log,
                                        cluster::V2Store())
            .value();
    server_ = bolt::Db::open(disk_, paths_.db, apply::testing::small_db()).value();
    world_.progress = [this, survivors, answer](std::uint64_t, std::uint64_t) mutable -> Status {
      ++survivors.round;
      TRY(recovery_.write_survivors(survivors));
      auto order = recovery_.read_order();
      if (!order) return {};
      order->step = policy::RecoveryOrder::Step::kDone;
      answer(*order);
      return recovery_.write_order(*order);
    };
  }
  bool has_order() { return disk_.exists(recovery_.order_path()); }

  const policy::RecoveryFiles recovery_{disk_, "/m"};
  std::unique_ptr<bolt::Db> server_;
};

TEST_F(RecoverCommandTest, RefusesADatabaseThatItCannotOpen) {
  testing::write_file(disk_, paths_.db, std::string(1 << 16, 'x'));
  const std::string reason = describe(bolt::read_file(disk_, paths_.db).error());
  EXPECT_TRUE(exits(1, "recover /m --yes", reason));
  EXPECT_FALSE(has_order());
}

TEST_F(RecoverCommandTest, RefusesAWalThatDoesNotBelongToTheDatabase) {
  ASSERT_TRUE(wal::Wal::create(disk_, "/other", {}, {.segment_bytes = 65536}, {}));
  EXPECT_TRUE(exits(1, "recover /m --yes --wal-dir /other", "check --wal-dir"));
  EXPECT_FALSE(has_order());
}

TEST_F(RecoverCommandTest, RefusesIfTheCopyOfTheDataFails) {
  start_server([](policy::RecoveryOrder&) {});
  const auto names = disk_.list(paths_.snap).value();
  disk_.set_fault_rule([&](const base::FileOperation& call) -> std::optional<base::Fault> {
    if (call.call != base::FileCall::kWrite || !call.path.starts_with(paths_.recovery_db()))
      return std::nullopt;
    return base::Fault{.code = Errc::kNoSpace};
  });
  EXPECT_TRUE(exits(1, "recover /m --yes --keep-copy", "refused: cannot keep a copy"));
  EXPECT_FALSE(has_order());
  EXPECT_EQ(disk_.list(paths_.snap).value(), names);
  EXPECT_TRUE(exits(0, "recover /m --yes --keep-copy=false", "continues alone"));
}

TEST_F(RecoverCommandTest, GivesUpTheDefaultCopyOnlyForLackOfSpace) {
  start_server([](policy::RecoveryOrder&) {});
  Errc code = Errc::kIo;
  disk_.set_fault_rule([&](const base::FileOperation& call) -> std::optional<base::Fault> {
    if (call.call != base::FileCall::kWrite || !call.path.starts_with(paths_.recovery_db()))
      return std::nullopt;
    return base::Fault{.code = code};
  });
  EXPECT_TRUE(exits(1, "recover /m --yes", "refused: cannot keep a copy"));
  code = Errc::kNoSpace;
  EXPECT_TRUE(exits(0, "recover /m --yes", "earlier revisions will be deleted"));
  disk_.set_fault_rule({});
}

TEST_F(RecoverCommandTest, DoesNotTakeTheOutcomeOfAnotherRequestForItsOwn) {
  start_server([](policy::RecoveryOrder& order) { order.last.index = order.last.index.next(); });
  EXPECT_TRUE(exits(1, "recover /m --yes", "another request has replaced this request"));
}

TEST_F(RecoverCommandTest, PromisesNothingIfTheNoteAboutTheWitnessIsDamaged) {
  start_server([](policy::RecoveryOrder&) {});
  EXPECT_TRUE(exits(0, "recover /m", "Nothing acknowledged is lost"));
  testing::write_file(disk_, paths_.witness_note(), "damaged");
  EXPECT_TRUE(exits(0, "recover /m", "may be lost: the other member may have continued alone"));
}

class ClusterCommandTest : public CommandTest {
 protected:
  using Answer = client::testing::UnaryAnswer;

  ClusterCommandTest() {
    restore_member();
    serve(on_txn_);
    serve(on_range_);
    serve(on_status_);
    serve(on_members_);
    serve(on_auth_);
    endpoint_ = etcd_.start();
  }

  template <typename Request>
  void serve(std::function<Answer(const Request&)>& answer) {
    etcd_.on<Request>(
        [&answer](const Request& request, const rpc::Metadata&) { return answer(request); });
  }
  // The command has an event loop of its own, so it runs on another thread.
  ::testing::AssertionResult exits_there(int expected, const std::string& line,
                                         std::string_view text) {
    ::testing::AssertionResult result(false);
    std::atomic<bool> is_done = false;
    std::thread command([&] {
      result = exits(expected, line + " --endpoints http://" + endpoint_, text);
      is_done = true;
    });
    while (!is_done) (void)loop_.run_for(std::chrono::milliseconds(5));
    command.join();
    return result;
  }
  void report_status(std::uint64_t member_id, const std::string& version) {
    client::StatusResponse status;
    status.header.member_id = member_id;
    status.version = version;
    on_status_ = [status](const auto&) { return client::testing::answer_with(status); };
  }

  client::EventLoop loop_;
  client::testing::FakeEtcd etcd_{loop_};
  std::string endpoint_;
  std::function<Answer(const client::TxnRequest&)> on_txn_;
  std::function<Answer(const client::RangeRequest&)> on_range_;
  std::function<Answer(const client::StatusRequest&)> on_status_;
  std::function<Answer(const client::AuthStatusRequest&)> on_auth_ = [](const auto&) {
    return client::testing::answer_with(client::AuthStatusResponse());
  };
  std::function<Answer(const client::MemberListRequest&)> on_members_ = [this](const auto&) {
    client::MemberListResponse list;
    list.members.push_back({1, "a", {"http://localhost:2380"}, {"http://" + endpoint_}, false});
    return client::testing::answer_with(list);
  };
};

TEST_F(ClusterCommandTest, PutsNothingBackUnlessOneClusterAnswers) {
  std::uint64_t requests = 0;
  on_txn_ = [&](const client::TxnRequest& request) {
    EXPECT_TRUE(request.success.empty());
    client::TxnResponse response;
    response.header.cluster_id = ++requests;
    return client::testing::answer_with(response);
  };
  const std::string line = "put-back key --from /s.db --write";
  EXPECT_TRUE(exits_there(1, line, "more than one cluster has answered"));
  on_txn_ = [](const auto&) { return client::testing::refuse(rpc::GrpcCode::kInternal, "broken"); };
  EXPECT_TRUE(exits_there(1, line, "broken"));
  EXPECT_FALSE(has_printed("The target is"));
}

TEST_F(ClusterCommandTest, SaysWhatARejoinHasNotCompared) {
  bool has_history = true;
  on_range_ = [&](const client::RangeRequest& request) {
    if (!has_history && request.revision > 0 && request.range_end.empty())
      return client::testing::refuse(rpc::GrpcCode::kInternal, "broken");
    client::RangeResponse response;
    response.header.revision = 1000;
    if (!request.range_end.empty()) response.kvs.emplace_back().key = "key7";  // It is deleted.
    return client::testing::answer_with(response);
  };
  EXPECT_TRUE(exits_there(0, "rejoin /m", "49, with another value: 0, only in the cluster: 1."));
  EXPECT_FALSE(has_printed("NOT compared"));
  ASSERT_TRUE(disk_.remove_all(paths_.wal));
  EXPECT_TRUE(exits_there(0, "rejoin /m", "the last writes were NOT compared"));
  ASSERT_TRUE(wal::Wal::create(disk_, paths_.wal, {}, {.segment_bytes = 65536}, {}));
  EXPECT_TRUE(exits_there(0, "rejoin /m", "cannot be used (the WAL lacks the last entry"));
  EXPECT_TRUE(has_printed("49, with another value: 0"));
  has_history = false;
  EXPECT_TRUE(exits_there(0, "rejoin /m", "the keys were NOT compared"));
}

TEST_F(ClusterCommandTest, ApprovesNoMigrationOfAMemberThatItCannotExamine) {
  report_status(1, "3.6.5");
  EXPECT_TRUE(exits_there(0, "preflight", "Member a: etcd 3.6.5"));
  on_auth_ = [](const auto&) { return client::testing::refuse(rpc::GrpcCode::kInternal, "bad"); };
  EXPECT_TRUE(exits_there(1, "preflight", "bad"));
  report_status(2, "3.6.5");
  EXPECT_TRUE(exits_there(1, "preflight", "another member answers at http://" + endpoint_));
  report_status(1, "unknown");
  EXPECT_TRUE(exits_there(1, "preflight", "its version cannot be read"));
  on_status_ = [](const auto&) {
    return client::testing::refuse(rpc::GrpcCode::kPermissionDenied, "permission denied");
  };
  EXPECT_TRUE(exits_there(1, "preflight", "give --user root"));
}

TEST_F(ClusterCommandTest, ApprovesNoMigrationFrom35WithoutLookingForV2Keys) {
  const std::string line = "preflight --settings-from /etcd.default";
  ASSERT_TRUE(disk_.remove_all("/m"));
  report_status(1, "3.6.5");
  EXPECT_TRUE(exits_there(0, line, "cannot look for learners"));
  report_status(1, "3.5.21");
  EXPECT_TRUE(exits_there(1, line, "let this command read the member's files"));
}

class ArchiveCommandTest : public CommandTest {
 protected:
  // Adds the archive of a release to /archive, and returns its log files in their order.
  std::vector<std::string> load(const std::string& release) {
    const auto machine = base::posix_file_system();
    const std::string source = "../archive/testdata/" + release;
    std::vector<std::string> paths = {""}, logs;
    for (std::size_t i = 0; i < paths.size(); ++i) {
      const std::string path = paths[i];
      if (const auto names = machine->list(source + path)) {
        EXPECT_TRUE(disk_.make_directories("/archive" + path));
        for (const std::string& name : *names) paths.push_back(path + "/" + name);
        continue;
      }
      testing::write_file(disk_, "/archive" + path,
                          base::read_whole_file(*machine, source + path).value());
      if (path.find("/log/") != std::string::npos) logs.push_back("/archive" + path);
    }
    std::ranges::sort(logs);
    return logs;
  }
  // The name of a log file ends with TIME-WRITER.zst.
  void rename_log(const std::string& path, const std::string& end) {
    ASSERT_TRUE(disk_.rename(path, path.substr(0, path.size() - end.size()) + end));
  }
};

TEST_F(ArchiveCommandTest, WatchesAHistoryForItsLastIntervalBeforeRemovingIt) {
  load("2b54333");
  const std::vector<std::string> logs = load("185b14f");
  rename_log(logs.at(4), "21000101T000000.000Z-63417b88.zst");
  rename_log(logs.at(5), "21000101T000500.000Z-63417b88.zst");
  world_.progress = [](std::uint64_t, std::uint64_t) -> Status { return fail(Errc::kCanceled); };
  const std::uint64_t changes = disk_.operations();
  ASSERT_TRUE(exits(1, "archive remove /archive --cluster 534a021c215e0774 --write", "Watching"));
  const std::string watching = "Watching for ";
  EXPECT_GT(std::stoi(output_.substr(output_.find(watching) + watching.size())), 300);
  EXPECT_EQ(disk_.operations(), changes);
}

TEST_F(ArchiveCommandTest, LeavesOutTheFilesOfOtherWritersOnRequest) {
  rename_log(load("185b14f").back(), "0000000b.zst");
  EXPECT_TRUE(exits(0, "archive restore /archive --data-dir /new --writer 63417b88",
                    "Restored revision 5 "));
}

// The survivor has applied all but the last entry of the archive.
class SurvivorsArchiveTest : public CommandTest {
 protected:
  SurvivorsArchiveTest() {
    EXPECT_TRUE(disk_.make_directories("/archive") && disk_.make_directories(paths_.snap));
    archive::testing::ArchivedReplica& other = other_.emplace(store_, clock_, 1);
    for (int i = 0; i < 8; ++i) {
      archive_a_write();
      other.write_base(store_);
    }
    testing::write_file(disk_, paths_.db, other.replica.disk().contents("/db"));
    testing::write_file(disk_, paths_.archive_writers(), archive::to_json(other.saved_writers));
    survivors_.members.emplace_back().member.id = survivors_.self;
    survivors_.applied = log_.begin.index = other.replica.machine().applied();
    survivors_.revision = other.replica.machine().store().revision();
    last_ = archive_a_write();
    log_.begin.term = last_.term;
  }

  raft::Entry archive_a_write() {
    apply::PutRequest put;
    put.key = "key";
    const raft::Entry entry = other_->replica.next_entry(
        raft::EntryType::kNormal,
        apply::encode_internal(1, apply::RequestKind::kPut, apply::testing::encode(put)));
    other_->apply(entry);
    other_->flush();
    clock_.advance_ms(1000);
    other_->writer().store_soon();
    other_->writer().step();
    return entry;
  }
  std::string failure_of_fetch(LogIndex expected_end) {
    const auto fetched = fetch_archived_db(member_, {.index = expected_end}, "/fetched.db");
    return fetched ? "none" : describe(fetched.error());
  }

  archive::FolderStore store_{disk_, "/archive", archive::file_changed_ms};
  archive::testing::TestClock clock_;
  std::optional<archive::testing::ArchivedReplica> other_;
  raft::Entry last_;
  policy::Survivors survivors_{.cluster = apply::testing::test_options().cluster,
                               .self = MemberId(1),
                               .paths = {.archive = "/archive"}};
  wal::LogContents log_;
  const ArchivedSurvivor member_{survivors_, log_, "/m", world_};
};

TEST_F(SurvivorsArchiveTest, ComparesAnUnappliedEntryWithTheArchiveByItsTerm) {
  log_.entries = {last_};
  EXPECT_FALSE(look_for_later_writes(member_).value());
  log_.entries[0].term = last_.term.next();
  EXPECT_EQ(look_for_later_writes(member_).value().value().index, last_.index);
}

TEST_F(SurvivorsArchiveTest, FailsIfTheLaterWritesCannotBeListed) {
  const archive::Chain chain = archive::read_catalog(store_.list("").value()).at(0);
  testing::write_file(disk_, "/archive/" + archive::log_name(chain, chain.logs.back()), "damaged");
  EXPECT_FALSE(look_for_later_writes(member_));
}

TEST_F(SurvivorsArchiveTest, RejectsADatabaseThatIsNotTheExpectedContinuation) {
  EXPECT_EQ(failure_of_fetch(last_.index), "none");
  EXPECT_NE(failure_of_fetch(survivors_.applied).find("has grown"), std::string::npos);
  EXPECT_FALSE(disk_.exists("/fetched.db"));
  log_.begin.term = last_.term.next();
  EXPECT_NE(failure_of_fetch(last_.index).find("has diverged"), std::string::npos);
  EXPECT_FALSE(disk_.exists("/fetched.db"));
}

}  // namespace
}  // namespace etcd::utl
