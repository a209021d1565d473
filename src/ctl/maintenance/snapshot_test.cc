// `etcdctl snapshot save`: whatever goes wrong, it says what, and leaves the folder as it was.
#include <gtest/gtest.h>
#include <sys/resource.h>
#include <sys/stat.h>

#include <chrono>
#include <csignal>
#include <filesystem>
#include <fstream>
#include <future>
#include <map>

#include "base/big_endian.h"
#include "base/crc32c.h"
#include "base/sha256.h"
#include "ctl/commands.h"
#include "ctl/maintenance/snapshot_file.h"
#include "ctl/testing/commands_fixture.h"

namespace etcd::ctl {
namespace {

constexpr std::size_t kPartBytes = 64 * 1024;

std::string whole_snapshot() {
  const std::string db(4 * kPartBytes, 'd');
  return db + base::sha256(db);
}

// Makes writes behind the first `bytes` of a file fail, as a full disk does.
class FileSizeLimit {
 public:
  explicit FileSizeLimit(rlim_t bytes) : before_handler_(::signal(SIGXFSZ, SIG_IGN)) {
    ::getrlimit(RLIMIT_FSIZE, &before_);
    const rlimit limit{bytes, before_.rlim_max};
    ::setrlimit(RLIMIT_FSIZE, &limit);
  }
  ~FileSizeLimit() {
    ::setrlimit(RLIMIT_FSIZE, &before_);
    (void)::signal(SIGXFSZ, before_handler_);
  }
  FileSizeLimit(const FileSizeLimit&) = delete;
  FileSizeLimit& operator=(const FileSizeLimit&) = delete;

 private:
  sighandler_t before_handler_;
  rlimit before_{};
};

class SnapshotTest : public testing::CommandsTest {
 protected:
  SnapshotTest() {
    std::string name = (std::filesystem::temp_directory_path() / "snapshot-XXXXXX").string();
    folder_ = ::mkdtemp(name.data());
    write_file("older.db", "an older snapshot");
  }
  ~SnapshotTest() override { std::filesystem::remove_all(folder_); }

  // Starts a server that sends a CRC-32C with each part. `change_` changes the parts on their way.
  void serve_with_crc() {
    etcd_.on_answer_stream<client::SnapshotRequest>(
        [this](const client::SnapshotRequest& request, rpc::StreamCall call) {
          EXPECT_TRUE(request.wants_crc32c);
          const std::string db(4 * kPartBytes, 'd');
          for (std::size_t at = 0; at < db.size(); at += kPartBytes) {
            client::SnapshotResponse part;
            part.blob = db.substr(at, kPartBytes);
            part.remaining_bytes = db.size() - at - part.blob.size();
            part.crc32c = base::big_endian(base::crc32c(0, db.substr(0, at + kPartBytes)));
            change_(part);
            (void)call.send(base::Rope(client::encode(part)));
          }
          call.finish({});
        });
    start();
  }

  // Starts a server that sends these bytes, and ends the stream unless `stalls`.
  void serve(const std::string& snapshot, bool stalls = false) {
    etcd_.on_answer_stream<client::SnapshotRequest>(
        [this, snapshot, stalls](const client::SnapshotRequest&, rpc::StreamCall call) {
          for (std::size_t at = 0; at < snapshot.size(); at += kPartBytes) {
            client::SnapshotResponse part;
            part.blob = snapshot.substr(at, kPartBytes);
            (void)call.send(base::Rope(client::encode(part)));
          }
          if (!stalls) call.finish({});
          call_ = stalls ? call : rpc::StreamCall();
        });
    start();
  }

  int save(const std::string& name) {
    ::testing::internal::CaptureStderr();
    const int status = run(snapshot_command(session_).commands.at(0), {(folder_ / name).string()});
    log_ = ::testing::internal::GetCapturedStderr();
    return status;
  }

  void write_file(const std::string& name, const std::string& content) const {
    std::ofstream(folder_ / name) << content;
  }
  // Names and contents.
  std::map<std::string, std::string> files() const {
    std::map<std::string, std::string> found;
    for (const auto& entry : std::filesystem::directory_iterator(folder_)) {
      std::ifstream file(entry.path());
      found[entry.path().filename()] = std::string(std::istreambuf_iterator<char>(file), {});
    }
    return found;
  }
  void expect_only_the_older_file() const {
    EXPECT_EQ(files(), (std::map<std::string, std::string>{{"older.db", "an older snapshot"}}));
  }

  using Change = std::function<void(client::SnapshotResponse&)>;

  std::filesystem::path folder_;
  Change change_ = [](client::SnapshotResponse&) {};
  rpc::StreamCall call_;
  std::string log_;
};

TEST_F(SnapshotTest, ReplacesAnOlderFileByTheWholeSnapshot) {
  serve(whole_snapshot());
  EXPECT_EQ(save("older.db"), 0) << output_;
  EXPECT_EQ(files(), (std::map<std::string, std::string>{{"older.db", whole_snapshot()}}));
}

TEST_F(SnapshotTest, TakesTheNewestOfSeveralEndpointsOfOneCluster) {
  client::StatusResponse newest, lagging;
  newest.raftAppliedIndex = 2;
  lagging.raftAppliedIndex = 1;
  newest.leader = lagging.leader = 1;
  const auto answer = [](const client::StatusResponse& status) {
    return [&status](const client::StatusRequest&, const rpc::Metadata&) {
      return client::testing::answer_with(status);
    };
  };
  client::testing::FakeEtcd other(session_.loop());
  other.on<client::StatusRequest>(answer(lagging));
  etcd_.on<client::StatusRequest>(answer(newest));
  serve(whole_snapshot());
  options_.endpoints = {"127.0.0.1:1", other.start(), options_.endpoints[0]};
  EXPECT_EQ(save("older.db"), 0) << output_;
  EXPECT_EQ(files().at("older.db"), whole_snapshot());
  lagging.header.cluster_id = 7;
  EXPECT_EQ(save("older.db"), cli::kExitInterrupted);
  EXPECT_TRUE(output_.ends_with("belong to different clusters")) << output_;
}

TEST_F(SnapshotTest, WaitsForAGoodSourceIfAnIsolatedOrCorruptMemberAnswersFirst) {
  client::StatusResponse good, isolated, corrupt;
  good.leader = corrupt.leader = good.header.member_id = 1;
  corrupt.header.member_id = 12;
  good.errors = corrupt.errors = {"memberID:12 alarm:CORRUPT "};
  good.raftAppliedIndex = 2;
  corrupt.raftAppliedIndex = 3;
  const auto answer = [](const client::StatusResponse& status) {
    return [&status](const client::StatusRequest&, const rpc::Metadata&) {
      return client::testing::answer_with(status);
    };
  };
  client::testing::FakeEtcd second(session_.loop()), third(session_.loop());
  second.on<client::StatusRequest>(answer(isolated));
  third.on<client::StatusRequest>(answer(corrupt));
  etcd_.on<client::StatusRequest>(answer(good));
  serve(whole_snapshot());
  etcd_.stop();
  options_.endpoints = {second.start(), third.start(), options_.endpoints[0]};
  options_.command_timeout = std::chrono::minutes(1);
  rpc::Timer listen([this] { etcd_.start(options_.endpoints[2]); });
  rpc::Loop& loop = session_.loop().inner();
  loop.timers().start(listen, loop.clock().monotonic_ns() + 1'300'000'000);
  EXPECT_EQ(save("older.db"), 0) << output_;
  EXPECT_EQ(files().at("older.db"), whole_snapshot());
}

TEST_F(SnapshotTest, WaitsForAServerWithoutALimit) {
  serve(whole_snapshot());
  etcd_.stop();
  options_.command_timeout = std::chrono::milliseconds(100);
  rpc::Timer listen([this] { etcd_.start(options_.endpoints[0]); });
  rpc::Loop& loop = session_.loop().inner();
  loop.timers().start(listen, loop.clock().monotonic_ns() + 600'000'000);
  EXPECT_EQ(save("older.db"), 0) << output_;
  EXPECT_TRUE(log_.starts_with("Still waiting for a server (127.0.0.1:")) << log_;
}

TEST_F(SnapshotTest, SavesAWholeFileBesideAnotherProcess) {
  const auto other = SnapshotFile::create((folder_ / "older.db").string());
  ASSERT_TRUE(other) << describe(other.error());
  serve(whole_snapshot());
  EXPECT_EQ(save("older.db"), 0) << output_;
  EXPECT_EQ(files().at("older.db"), whole_snapshot());
  client::SnapshotResponse all;
  all.blob = whole_snapshot();
  ASSERT_TRUE((*other)->append(all));
  const Status finished = (*other)->finish();
  EXPECT_TRUE(finished) << describe(finished.error());
  EXPECT_EQ(files(), (std::map<std::string, std::string>{{"older.db", whole_snapshot()}}));
}

TEST_F(SnapshotTest, ReplacesWhatAKilledProcessHasLeft) {
  write_file("older.db.part", "a beginning");
  const auto hour_ago = std::filesystem::file_time_type::clock::now() - std::chrono::hours(1);
  std::filesystem::last_write_time(folder_ / "older.db.part", hour_ago);
  serve(whole_snapshot());
  EXPECT_EQ(save("older.db"), 0) << output_;
  EXPECT_EQ(files(), (std::map<std::string, std::string>{{"older.db", whole_snapshot()}}));
}

TEST_F(SnapshotTest, WritesIntoAPipeInsteadOfReplacingIt) {
  const std::filesystem::path pipe = folder_ / "pipe";
  ASSERT_EQ(::mkfifo(pipe.c_str(), 0600), 0);
  auto received = std::async(std::launch::async, [&] {
    std::ifstream end(pipe);
    return std::string(std::istreambuf_iterator<char>(end), {});
  });
  serve(whole_snapshot());
  EXPECT_EQ(save("pipe"), 0) << output_;
  EXPECT_EQ(received.get(), whole_snapshot());
  EXPECT_TRUE(std::filesystem::is_fifo(pipe));
}

TEST_F(SnapshotTest, RejectsAFolderAtOnce) {
  EXPECT_EQ(save("."), cli::kExitInterrupted);
  EXPECT_TRUE(output_.ends_with("(is a directory)")) << output_;
  expect_only_the_older_file();
}

TEST_F(SnapshotTest, RejectsAMissingFolderBeforeItWaitsForAServer) {
  options_.endpoints = {"127.0.0.1:1"};
  EXPECT_EQ(save("missing/new.db"), cli::kExitInterrupted);
  EXPECT_TRUE(output_.starts_with("could not open ")) << output_;
}

TEST_F(SnapshotTest, RejectsATruncatedSnapshot) {
  serve(whole_snapshot().substr(0, 2 * kPartBytes));
  EXPECT_EQ(save("older.db"), cli::kExitInterrupted);
  EXPECT_EQ(output_, "sha256 checksum not found [bytes: 131072]");
  expect_only_the_older_file();
}

TEST_F(SnapshotTest, RejectsAChangedSnapshot) {
  std::string snapshot = whole_snapshot();
  snapshot[kPartBytes] ^= 1;
  serve(snapshot);
  EXPECT_EQ(save("new.db"), cli::kExitInterrupted);
  EXPECT_EQ(output_, "the snapshot's sha256 checksum does not match its content");
  expect_only_the_older_file();
}

TEST_F(SnapshotTest, AddsTheDigestIfTheServerSendsOtherChecksums) {
  serve_with_crc();
  EXPECT_EQ(save("older.db"), 0) << output_;
  EXPECT_EQ(files(), (std::map<std::string, std::string>{{"older.db", whole_snapshot()}}));
}

TEST_F(SnapshotTest, RejectsPartsThatDoNotMatchTheirChecksums) {
  const std::vector<Change> changes = {
      [](auto& part) { part.blob.back() ^= 1; },
      [](auto& part) { part.blob.clear(); },
      [](auto& part) { part.blob += part.blob; },
      [](auto& part) { part.crc32c = part.remaining_bytes == 0 ? "" : part.crc32c; },
      [](auto& part) { part.crc32c = part.remaining_bytes == 0 ? part.crc32c : ""; },
  };
  serve_with_crc();
  for (std::size_t i = 0; i < changes.size(); ++i) {
    SCOPED_TRACE(i);
    change_ = changes[i];
    EXPECT_EQ(save("older.db"), cli::kExitInterrupted);
    EXPECT_EQ(output_, "a part of the snapshot does not match its crc32c checksum");
    expect_only_the_older_file();
  }
}

TEST_F(SnapshotTest, RejectsAnEarlyEndOfPartsWithChecksums) {
  serve_with_crc();
  change_ = [](auto& part) { ++part.remaining_bytes; };
  EXPECT_EQ(save("new.db"), cli::kExitInterrupted);
  EXPECT_EQ(output_, "the snapshot is incomplete [missing bytes: 1]");
  expect_only_the_older_file();
}

TEST_F(SnapshotTest, GivesUpOnAServerThatStopsSending) {
  options_.command_timeout = std::chrono::milliseconds(100);
  options_.has_command_timeout = true;
  serve(whole_snapshot().substr(0, kPartBytes), true);
  EXPECT_EQ(save("older.db"), cli::kExitInterrupted);
  EXPECT_TRUE(output_.starts_with("context deadline exceeded")) << output_;
  expect_only_the_older_file();
  call_ = {};
}

TEST_F(SnapshotTest, KeepsTheOlderFileIfTheNewOneDoesNotFit) {
  serve(whole_snapshot());
  {
    const FileSizeLimit limit(2 * kPartBytes);
    EXPECT_EQ(save("older.db"), cli::kExitInterrupted);
  }
  EXPECT_TRUE(output_.starts_with("could not write snapshot: ")) << output_;
  EXPECT_TRUE(output_.ends_with("file too large")) << output_;
  expect_only_the_older_file();
}

TEST_F(SnapshotTest, LeavesNothingBehindIfTheTerminalIsClosed) {
  serve(whole_snapshot().substr(0, kPartBytes), true);
  rpc::Timer hang_up([] { (void)::raise(SIGHUP); });
  const auto save_and_hang_up = [&] {
    (void)::signal(SIGHUP, SIG_DFL);  // nohup may run the tests
    rpc::Loop& loop = session_.loop().inner();
    loop.timers().start(hang_up, loop.clock().monotonic_ns() + 50'000'000);
    cli::Command command = snapshot_command(session_).commands.at(0);
    (void)command.run(*cli::read_flags(command, {(folder_ / "older.db").string()}));
  };
  EXPECT_EXIT(save_and_hang_up(), ::testing::KilledBySignal(SIGHUP), "");
  expect_only_the_older_file();
}

}  // namespace
}  // namespace etcd::ctl
