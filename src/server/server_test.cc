#include "server/server.h"

#include <gtest/gtest.h>
#include <unistd.h>

#include <atomic>
#include <chrono>
#include <csignal>
#include <memory>
#include <mutex>
#include <string>
#include <string_view>
#include <thread>
#include <utility>
#include <variant>

#include "base/check.h"
#include "rpc/listener.h"
#include "rpc/testing/socket_client.h"
#include "server/logging.h"

namespace etcd::server {
namespace {

using namespace std::chrono_literals;

// The server waits for SIGTERM: no thread made from here on may get it.
void block_stop_signal() {
  sigset_t signal;
  ::sigemptyset(&signal);
  ::sigaddset(&signal, SIGTERM);
  ::pthread_sigmask(SIG_BLOCK, &signal, nullptr);
}

// Shows on standard error, too, which is what is left of a process that has ended.
class WatchedLog : public base::LogSink {
 public:
  void write(std::string_view line) override {
    const std::lock_guard lock(mutex_);
    text_ += line;
    standard_error_->write(line);
  }
  // The rest of the log from `part` on, once it is there.
  std::string wait_for(std::string_view part) {
    for (;; std::this_thread::sleep_for(1ms)) {
      const std::lock_guard lock(mutex_);
      const std::size_t at = text_.find(part);
      if (at != std::string::npos) return text_.substr(at);
    }
  }

 private:
  const std::shared_ptr<base::LogSink> standard_error_ = base::fd_log_sink(STDERR_FILENO);
  std::mutex mutex_;
  std::string text_;
};

// Where a Defragment comes to a stop until it may go on.
struct Halt {
  std::atomic<bool> is_reached = false;
  std::atomic<bool> is_over = false;
};

// The machine's files, but for the copy that a Defragment makes.
class HaltingFiles : public base::FileSystem {
 public:
  explicit HaltingFiles(Halt& halt) : halt_(halt) {}

  Result<std::unique_ptr<base::File>> open(const std::string& path, base::OpenMode mode) override {
    if (path.ends_with(".tmp.defragment")) {
      halt_.is_reached = true;
      while (!halt_.is_over) std::this_thread::sleep_for(1ms);
    }
    return files_->open(path, mode);
  }
  Status make_directory(const std::string& path) override { return files_->make_directory(path); }
  Status make_directories(const std::string& path) override { return files_->make_directories(path); }
  Result<std::vector<std::string>> list(const std::string& path) override { return files_->list(path); }
  bool exists(const std::string& path) override { return files_->exists(path); }
  Result<std::uint64_t> file_size(const std::string& path) override { return files_->file_size(path); }
  Status rename(const std::string& from, const std::string& to) override { return files_->rename(from, to); }
  Status remove(const std::string& path) override { return files_->remove(path); }
  Status remove_all(const std::string& path) override { return files_->remove_all(path); }
  Status sync_directory(const std::string& path) override { return files_->sync_directory(path); }
  Status link(const std::string& from, const std::string& to) override {
    return files_->link(from, to);
  }
  Result<std::unique_ptr<base::DirectoryLock>> lock_directory(const std::string& path) override {
    return files_->lock_directory(path);
  }

 private:
  Halt& halt_;
  std::unique_ptr<base::FileSystem> files_ = base::posix_file_system();
};

struct Addresses {
  std::string client = "127.0.0.1:0";
  std::string peer = "127.0.0.1:0";
};

config::Loaded configured(const std::string& folder, const Addresses& addresses,
                          const std::shared_ptr<base::LogSink>& log, base::FileSystem& files) {
  const config::Invocation invocation{.args = {"etcd", "--name=one", "--data-dir=" + folder,
                                               "--listen-client-urls=http://" + addresses.client,
                                               "--advertise-client-urls=http://127.0.0.1:2379",
                                               "--listen-peer-urls=http://" + addresses.peer},
                                      .environment = {},
                                      .default_host = fail(Errc::kNotExist)};
  return std::get<config::Loaded>(
      server::load_config(invocation, {log, log, files, base::system_clock()}));
}

std::string address_in(const std::string& line) {
  constexpr std::string_view kField = "\"address\":\"";
  const std::size_t begin = line.find(kField) + kField.size();
  return line.substr(begin, line.find('"', begin) - begin);
}

std::string test_folder() { return ::testing::TempDir() + "server_test." + std::to_string(::getpid()); }

// Has maintenance done, and stops the server in the middle of it.
void stop_amid_maintenance(WatchedLog& log, Halt& halt) {
  rpc::testing::H2SocketClient client(address_in(log.wait_for("serving client traffic insecurely")));
  const auto call = [&](const std::string& method) { return client.h2.call("/etcdserverpb.Maintenance/" + method, ""); };
  call("Defragment");
  client.flush();
  while (!halt.is_reached) std::this_thread::sleep_for(1ms);
  for (const char* method : {"Defragment", "Snapshot", "Hash", "HashKV"}) call(method);
  CHECK(client.wait_for(call("Status")).grpc_status() == "0");  // by now they have come, too
  client.socket.close();

  ::kill(::getpid(), SIGTERM);
  log.wait_for("closing etcd server");
  std::this_thread::sleep_for(300ms);  // so that the threads have been told to stop, and what waits is left to the end
  halt.is_over = true;
}

// Its end runs what maintenance has left waiting, and that answers by way of the services.
TEST(Server, EndsInOrderWhileADefragmentASnapshotAndHashesAreUnderWay) {
  const auto files = base::posix_file_system();
  const std::string folder = test_folder();
  const auto serve = [&] {
    block_stop_signal();
    const auto log = std::make_shared<WatchedLog>();
    const config::Loaded loaded = configured(folder, {}, log, *files);
    Halt halt;
    const std::thread client([&] { stop_amid_maintenance(*log, halt); });
    server::run(loaded.config, *loaded.logger, std::make_unique<HaltingFiles>(halt));
  };
  EXPECT_EXIT(serve(), ::testing::KilledBySignal(SIGTERM), "closed etcd server");
  EXPECT_TRUE(files->remove_all(folder));
}

TEST(Server, AddressesThatOverlapEndTheStartBeforeAClusterIsFounded) {
  const auto files = base::posix_file_system();
  const std::string folder = test_folder();
  const std::string free_address = rpc::Listener::bind("127.0.0.1:0").value().address();
  const Addresses overlapping{.client = "0.0.0.0" + free_address.substr(free_address.rfind(':')), .peer = free_address};
  const config::Loaded loaded =
      configured(folder, overlapping, std::make_shared<WatchedLog>(), *files);
  EXPECT_EXIT(server::run(loaded.config, *loaded.logger), ::testing::ExitedWithCode(1),
              "address already in use");
  EXPECT_FALSE(files->exists(folder + "/member/wal"));
  EXPECT_TRUE(files->remove_all(folder));
}

TEST(Server, RefusesAnInvalidEtcdppVariable) {
  const auto files = base::posix_file_system();
  const config::Loaded loaded =
      configured(test_folder(), {}, std::make_shared<WatchedLog>(), *files);
  EXPECT_EXIT(::setenv("ETCDPP_MOVE_PAGES", "no", 1);
              server::run(loaded.config, *loaded.logger), ::testing::ExitedWithCode(1),
              "discovery failed.*ETCDPP_MOVE_PAGES can only be");
}

TEST(Server, LogsThatItDoesNotFindItsMembers) {
  const auto files = base::posix_file_system();
  const std::string folder = test_folder();
  config::Loaded loaded = configured(folder, {}, std::make_shared<WatchedLog>(), *files);
  loaded.config.cluster.initial_cluster = "two=http://127.0.0.1:2380";
  EXPECT_EXIT(server::run(loaded.config, *loaded.logger), ::testing::ExitedWithCode(1),
              "bootstrap failed.*couldn't find local name");
  EXPECT_TRUE(files->remove_all(folder));
}

}  // namespace
}  // namespace etcd::server
