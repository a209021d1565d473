// Whole members in this process, on sockets in a temporary directory.
#include "member/member.h"

#include <gtest/gtest.h>
#include <unistd.h>

#include <array>
#include <atomic>
#include <chrono>
#include <filesystem>
#include <fstream>
#include <thread>

#include "base/base64.h"
#include "cluster/identity.h"
#include "config/load_config.h"
#include "rpc/testing/socket_client.h"

namespace etcd::member {
namespace {

using namespace std::chrono_literals;

template <typename Condition>
bool comes_true(Condition condition) {
  const auto end = std::chrono::steady_clock::now() + 60s;
  for (; std::chrono::steady_clock::now() < end; std::this_thread::sleep_for(20ms)) {
    if (condition()) return true;
  }
  return false;
}

// The machine's files, until the test makes the disk fail.
class FailingFiles : public UnsyncedFiles {
 public:
  explicit FailingFiles(base::FileSystem& files) : UnsyncedFiles(files) {}
  Status rename(const std::string& from, const std::string& to) override {
    return fails ? Status(fail(Errc::kIo, "the disk has failed")) : UnsyncedFiles::rename(from, to);
  }

  std::atomic<bool> fails = false;
};

struct TestMember {
  Status open() {
    member.reset();
    end = End::kStopped;
    member.emplace(config,
                   Process{files, logger, [this](End why) { end = std::max(end.load(), why); }});
    TRY(member->open());
    member->start();
    return {};
  }

  std::string post(const std::string& path, const std::string& json) const {
    rpc::testing::SocketClient client("unix:" + config.member.listen_client_urls.front().address());
    if (!client.is_open()) return "";
    client.send("POST /v3/" + path + " HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n" +
                "Content-Length: " + std::to_string(json.size()) + "\r\n\r\n" + json);
    return client.receive_all();
  }
  bool puts(const std::string& key) const {
    const std::string json = R"({"key":")" + base::base64_encode(key) + R"(","value":"eA=="})";
    return comes_true([&] { return post("kv/put", json).starts_with("HTTP/1.1 200"); });
  }
  bool has(const std::string& key) const {
    const std::string json = R"({"key":")" + base::base64_encode(key) + "\"}";
    return comes_true([&] { return post("kv/range", json).find("\"kvs\"") != std::string::npos; });
  }

  Config config;
  std::unique_ptr<base::FileSystem> machine = base::posix_file_system();
  FailingFiles files{*machine};
  base::Logger logger{base::fd_log_sink(STDERR_FILENO), base::LogLevel::kError,
                      base::LogFormat::kConsole, base::system_clock()};
  std::atomic<End> end = End::kStopped;
  std::optional<Member> member;
};

class Members : public ::testing::Test {
 protected:
  Members() { std::filesystem::create_directories(root_); }
  ~Members() override {
    for (TestMember& one : members_) one.member.reset();
    std::filesystem::remove_all(root_);
  }

  std::string url(std::size_t number, const char* kind) const {
    return "unix://" + root_ + "/" + kind + std::to_string(number);
  }

  void configure(std::size_t count, const std::vector<std::string>& flags = {}) {
    std::string cluster;
    for (std::size_t i = 0; i < count; ++i)
      cluster += ",m" + std::to_string(i) + "=" + url(i, "peer");
    for (std::size_t i = 0; i < count; ++i) {
      std::vector<std::string> args = {"etcd",
                                       "--name=m" + std::to_string(i),
                                       "--data-dir=" + root_ + "/m" + std::to_string(i),
                                       "--initial-cluster=" + cluster.substr(1),
                                       "--listen-peer-urls=" + url(i, "peer"),
                                       "--initial-advertise-peer-urls=" + url(i, "peer"),
                                       "--listen-client-urls=" + url(i, "client"),
                                       "--advertise-client-urls=" + url(i, "client"),
                                       "--snapshot-count=5"};
      args.insert(args.end(), flags.begin(), flags.end());
      members_[i].config =
          config::read_config({args, {}, fail(Errc::kNotExist)}, members_[i].files).value();
    }
  }

  const std::string root_ = ::testing::TempDir() + "members." + std::to_string(::getpid());
  std::array<TestMember, 3> members_;
};

TEST_F(Members, StopAndOpenAgainInOneProcess) {
  configure(3);
  for (TestMember& one : members_) ASSERT_TRUE(one.open());
  for (std::size_t turn = 0; turn < members_.size(); ++turn) {
    const std::string key = "key" + std::to_string(turn);
    EXPECT_EQ(members_[turn].member->stop(), End::kStopped);
    ASSERT_TRUE(members_[(turn + 1) % 3].puts(key));
    ASSERT_TRUE(members_[turn].open());
    ASSERT_TRUE(members_[turn].has(key));
  }
  for (TestMember& one : members_) EXPECT_EQ(one.member->stop(), End::kStopped);
  for (TestMember& one : members_) ASSERT_TRUE(one.open());
  for (TestMember& one : members_) EXPECT_TRUE(one.has("key0") && one.has("key2"));
}

TEST_F(Members, ReportsItsRemoval) {
  configure(3, {"--strict-reconfig-check=false"});
  for (TestMember& one : members_) ASSERT_TRUE(one.open());
  ASSERT_TRUE(members_[2].puts("key"));
  const MemberId id = cluster::member_id({url(2, "peer")}, "etcd-cluster");
  EXPECT_TRUE(comes_true([&] {
    members_[0].post("cluster/member/remove", R"({"ID":")" + std::to_string(id.value) + "\"}");
    return members_[2].end == End::kRemoved;
  }));
  EXPECT_EQ(members_[2].member->stop(), End::kRemoved);
}

TEST_F(Members, AsksForARestartAndRepairsItselfAtTheNextOpen) {
  configure(1);
  TestMember& one = members_[0];
  const std::string key = "a key that the test finds in the file";
  ASSERT_TRUE(one.open() && one.puts(key));
  one.member->stop();
  ASSERT_TRUE(one.open());
  // A commit that is under way may write a sound copy of the page.
  ASSERT_TRUE(comes_true([&] {
    std::fstream db(root_ + "/m0/member/snap/db");
    const std::string bytes(std::istreambuf_iterator<char>(db), {});
    for (auto at = bytes.find(key); at != std::string::npos; at = bytes.find(key, at + 1))
      db.seekp(static_cast<std::streamoff>(at)).put('X').flush();
    one.post("kv/range", R"({"key":")" + base::base64_encode(key) + "\"}");
    return one.end == End::kNeedsRestart;
  }));
  EXPECT_EQ(one.member->stop(), End::kNeedsRestart);
  ASSERT_TRUE(one.open());
  EXPECT_TRUE(one.has(key));
}

TEST_F(Members, ReportsAFailedDiskAndKeepsWhatItHasAcknowledged) {
  configure(1);
  TestMember& one = members_[0];
  ASSERT_TRUE(one.open() && one.puts("key"));
  one.files.fails = true;
  ASSERT_TRUE(comes_true([&] {
    one.post("kv/put", R"({"key":"eA=="})");
    return one.end == End::kFailed;
  }));
  EXPECT_EQ(one.member->stop(), End::kFailed);
  one.files.fails = false;
  ASSERT_TRUE(one.open());
  EXPECT_TRUE(one.has("key"));
}

TEST_F(Members, HoldsTheDirectoryWhileItWaitsAndCanBeCanceled) {
  configure(2, {"--join=" + url(1, "peer")});
  Member waiting(members_[0].config, {members_[0].files, members_[0].logger});
  std::thread opener([&] { EXPECT_EQ(waiting.open().error().code, Errc::kCanceled); });
  EXPECT_TRUE(comes_true([&] { return std::filesystem::exists(root_ + "/peer0"); }));
  members_[1].config = members_[0].config;
  EXPECT_EQ(members_[1].open().error().code, Errc::kLocked);
  waiting.cancel();
  opener.join();
}

TEST_F(Members, SaysThatItWaitsForAMajority) {
  configure(3);
  ASSERT_TRUE(members_[0].open());
  const std::string answer = members_[0].post("kv/put", R"({"key":"eA=="})");
  EXPECT_TRUE(answer.starts_with("HTTP/1.1 503")) << answer;
  EXPECT_NE(answer.find("waiting for a majority"), std::string::npos);
}

}  // namespace
}  // namespace etcd::member
