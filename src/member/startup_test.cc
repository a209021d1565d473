#include "member/startup.h"

#include <gtest/gtest.h>
#include <sys/stat.h>

#include <filesystem>

#include "base/testing/crash_fs.h"
#include "base/testing/kept_lines.h"
#include "wal/wal.h"

namespace etcd::member {
namespace {

class Startup : public ::testing::Test {
 protected:
  Startup() { config_.member.data_dir = "/d"; }

  std::shared_ptr<base::KeptLines> lines_ = std::make_shared<base::KeptLines>();
  base::Logger logger_{lines_, base::LogLevel::kInfo, base::LogFormat::kJson, base::system_clock()};
  base::CrashFs files_;
  Config config_;
};

// From the fourth field on, where the machine no longer shows, the line is etcd's for the same settings.
TEST_F(Startup, TheSummaryIsEtcds) {
  config_.member.data_dir = "d1";
  config_.member.max_snapshots = 3;
  config_.member.listen_peer_urls = config::urls("http://127.0.0.1:33380");
  config_.member.listen_client_urls = config::urls("http://127.0.0.1:33379");
  config_.cluster.advertise_client_urls = config::urls("http://127.0.0.1:33379");
  log_summary(config_, false, logger_);
  EXPECT_TRUE(lines_->has(R"("msg":"starting an etcd server","etcd-version":"3.7.5","git-sha":")"));
  const std::string expected =
      R"("member-initialized":false,"name":"default","data-dir":"d1","wal-dir":"","wal-dir-dedicated":"","member-dir":"d1/member",)"
      R"("force-new-cluster":false,"heartbeat-interval":"100ms","election-timeout":"1s","initial-election-tick-advance":true,)"
      R"("snapshot-count":10000,"max-wals":5,"max-snapshots":3,"snapshot-catchup-entries":5000,)"
      R"("initial-advertise-peer-urls":["http://localhost:2380"],"listen-peer-urls":["http://127.0.0.1:33380"],)"
      R"("advertise-client-urls":["http://127.0.0.1:33379"],"listen-client-urls":["http://127.0.0.1:33379"],"listen-metrics-urls":[],)"
      R"("local-address":"","cors":["*"],"host-whitelist":["*"],"initial-cluster":"default=http://localhost:2380",)"
      R"("initial-cluster-state":"new","initial-cluster-token":"etcd-cluster","quota-backend-bytes":2147483648,)"
      R"("max-request-bytes":1572864,"max-concurrent-streams":4294967295,"pre-vote":true,"feature-gates":"",)"
      R"("initial-corrupt-check":false,"corrupt-check-time-interval":"0s","compact-check-time-interval":"1m0s",)"
      R"("auto-compaction-mode":"periodic","auto-compaction-retention":"0s","auto-compaction-interval":"0s","discovery-token":"",)"
      R"("discovery-endpoints":"","discovery-dial-timeout":"2s","discovery-request-timeout":"5s","discovery-keepalive-time":"2s",)"
      R"("discovery-keepalive-timeout":"6s","discovery-insecure-transport":true,"discovery-insecure-skip-tls-verify":false,)"
      R"("discovery-cert":"","discovery-key":"","discovery-cacert":"","discovery-user":"","downgrade-check-interval":"5s",)"
      R"("max-learners":1,"v2-deprecation":"write-only"})"
      "\n";
  const std::size_t at = lines_->text.find("\"member-initialized\"");
  ASSERT_NE(at, std::string::npos);
  EXPECT_EQ(lines_->text.substr(at), expected);
}

TEST_F(Startup, AFreshFolderIsInitialized) {
  ASSERT_TRUE(inspect_data_dir(config_, files_, logger_).has_value());
  EXPECT_TRUE(lines_->has(R"("msg":"Initialize and start etcd server","data-dir":"/d","dir-type":"empty")"));
  EXPECT_FALSE(wal::exists(files_, paths_of(config_).wal));
}

TEST_F(Startup, AMembersFolderIsTakenUpAgain) {
  ASSERT_TRUE(files_.make_directories("/d/member/wal").has_value());
  ASSERT_TRUE(wal::Wal::create(files_, "/d/member/wal", {MemberId(1), ClusterId(1)}, {}, {}));
  (void)files_.open("/d/stray", base::OpenMode::kCreate);
  ASSERT_TRUE(inspect_data_dir(config_, files_, logger_).has_value());
  EXPECT_TRUE(lines_->has(R"("msg":"server has already been initialized","data-dir":"/d","dir-type":"member")"));
  EXPECT_TRUE(lines_->has(R"("msg":"found invalid file under data directory","filename":"stray","data-dir":"/d")"));
  EXPECT_TRUE(wal::exists(files_, paths_of(config_).wal));
}

TEST_F(Startup, AMemberWithADedicatedLogFolderIsFoundThere) {
  config_.member.wal_dir = "/w";
  ASSERT_TRUE(files_.make_directory("/w").has_value());
  EXPECT_FALSE(wal::exists(files_, paths_of(config_).wal));
  ASSERT_TRUE(wal::Wal::create(files_, "/w", {MemberId(1), ClusterId(1)}, {}, {}));
  EXPECT_TRUE(wal::exists(files_, paths_of(config_).wal));
}

TEST_F(Startup, TheFolderOfAProxyIsRefused) {
  ASSERT_TRUE(files_.make_directories("/d/proxy").has_value());
  EXPECT_EQ(inspect_data_dir(config_, files_, logger_).error().detail, "v2 http proxy has already been deprecated in 3.6");
  ASSERT_TRUE(files_.make_directories("/d/member").has_value());
  EXPECT_EQ(inspect_data_dir(config_, files_, logger_).error().detail, "invalid datadir; both member and proxy directories exist");
}

TEST_F(Startup, RefusesFoldersThatTakeNoNewFiles) {
  config_.member.wal_dir = "/w";
  for (const std::string folder : {"/d/member/snap", "/w"}) {
    ASSERT_TRUE(files_.make_directories(folder).has_value());
    Errc code = Errc::kIo;
    files_.set_fault_rule([&](const base::FileOperation& operation) -> std::optional<base::Fault> {
      const bool is_there = operation.path.starts_with(folder + "/");
      if (is_there && operation.call == base::FileCall::kCreate) return base::Fault{code};
      return std::nullopt;
    });
    const Status refused = inspect_data_dir(config_, files_, logger_);
    ASSERT_FALSE(refused.has_value());
    EXPECT_TRUE(describe(refused.error()).starts_with("cannot write to " + folder + ": "));
    code = Errc::kNoSpace;
    EXPECT_TRUE(inspect_data_dir(config_, files_, logger_).has_value());
    files_.set_fault_rule(nullptr);
    EXPECT_TRUE(inspect_data_dir(config_, files_, logger_).has_value());
    EXPECT_TRUE(files_.list(folder)->empty());
  }
}

TEST_F(Startup, WarnsOfFoldersThatOthersMayRead) {
  const std::string folder = ::testing::TempDir() + "startup_open_folder";
  config_.member.data_dir = folder;
  std::filesystem::remove_all(folder);
  std::filesystem::create_directories(folder + "/member/snap");
  for (const char* place : {"", "/member"}) ASSERT_EQ(::chmod((folder + place).c_str(), 0700), 0);
  ASSERT_EQ(::chmod((folder + "/member/snap").c_str(), 0750), 0);
  ASSERT_TRUE(inspect_data_dir(config_, files_, logger_).has_value());
  EXPECT_TRUE(lines_->has(R"("msg":"check file permission","error":"directory \")" + folder +
                          R"(/member/snap\" exist, but the permission is \"drwxr-x---\". The )"
                          R"(recommended permission is \"-rwx------\" to prevent )"));
  EXPECT_FALSE(lines_->has(folder + R"(\" exist)"));
  EXPECT_FALSE(lines_->has(folder + R"(/member\" exist)"));
  std::filesystem::remove_all(folder);
}

TEST_F(Startup, AFileInPlaceOfTheFolderIsRefused) {
  (void)files_.open("/d", base::OpenMode::kCreate);
  EXPECT_FALSE(inspect_data_dir(config_, files_, logger_).has_value());
}

}  // namespace
}  // namespace etcd::member
