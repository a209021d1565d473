#include "tests/e2e/client/fixture.h"

#include <fcntl.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include <csignal>
#include <cstdlib>
#include <filesystem>
#include <thread>

#include "base/check.h"

namespace etcd::client::testing {

bool eventually(const std::function<bool()>& condition) {
  const auto deadline = std::chrono::steady_clock::now() + kTestTimeout;
  while (!condition()) {
    if (std::chrono::steady_clock::now() > deadline) return false;
    std::this_thread::sleep_for(2ms);
  }
  return true;
}

ServerProcess::ServerProcess() : folder_("/tmp/etcdpp-client-XXXXXX") {
  CHECK(::mkdtemp(folder_.data()) != nullptr, errno);
  start();
}

ServerProcess::~ServerProcess() {
  kill();
  std::filesystem::remove_all(folder_);
}

void ServerProcess::reset() {
  kill();
  std::filesystem::remove_all(folder_ + "/default.etcd");
  start();
}

void ServerProcess::restore() {
  kill();
  const std::filesystem::path etcd = std::getenv("ETCD_BINARY");
  const std::string command =
      "cd " + folder_ + " && mv default.etcd old && " + (etcd.parent_path() / "etcdutl").string() +
      " snapshot restore old/member/snap/db --skip-hash-check --initial-cluster-token=restored"
      " --initial-cluster=default=unix://localhost:2380"
      " --initial-advertise-peer-urls=unix://localhost:2380 2>>log";
  // NOLINTNEXTLINE(bugprone-command-processor): the test has made all of the command
  CHECK(std::system(command.c_str()) == 0, command);
  start();
}

// The short election timeout allows a TTL of one second.
void ServerProcess::start() {
  const char* const binary = std::getenv("ETCD_BINARY");
  CHECK(binary != nullptr && binary[0] == '/', "set ETCD_BINARY to the absolute path of a server");
  pid_ = ::fork();
  CHECK(pid_ >= 0, errno);
  if (pid_ != 0) return;
  ::prctl(PR_SET_PDEATHSIG, SIGKILL);
  if (::chdir(folder_.c_str()) != 0) ::_exit(1);
  ::dup2(::open("log", O_WRONLY | O_CREAT | O_APPEND, 0600), STDERR_FILENO);
  ::execl(binary, binary, "--listen-client-urls=unix://localhost:2379",
          "--advertise-client-urls=unix://localhost:2379",
          "--listen-peer-urls=unix://localhost:2380",
          "--initial-advertise-peer-urls=unix://localhost:2380",
          "--initial-cluster=default=unix://localhost:2380", "--heartbeat-interval=10",
          "--election-timeout=100", "--bcrypt-cost=4", "--unsafe-no-fsync", nullptr);
  ::_exit(1);
}

void ServerProcess::kill() {
  ::kill(pid_, SIGKILL);
  ::waitpid(pid_, nullptr, 0);
}

WithServer::WithServer() {
  must(etcd_.get("ready"));
}

SharedClient WithServer::connect(Options options) const {
  options.endpoints = {"unix:" + server_.socket()};
  options.request_timeout = kTestTimeout;
  return must(SharedClient::open(options));
}

SharedClient WithServer::connect_through_relay(Options options) {
  relay();
  options.endpoints = {"unix:" + server_.folder() + "/relay"};
  options.request_timeout = kTestTimeout;
  SharedClient client = must(SharedClient::open(options));
  must(client.get("connected"));
  return client;
}

SharedClient WithServer::connect_to_relay_and_second() {
  relay();
  const std::string folder = "unix:" + server_.folder();
  return must(SharedClient::open(
      {.endpoints = {folder + "/relay", folder + "/second"}, .request_timeout = 2 * kTestTimeout}));
}

void WithServer::start_second() const {
  std::filesystem::create_symlink(server_.socket(), server_.folder() + "/second");
}

Relay& WithServer::relay() {
  if (!relay_) relay_.emplace(server_.folder() + "/relay", server_.socket());
  return *relay_;
}

std::size_t WithServer::count_keys(std::string_view prefix) const {
  return must(etcd_.list(Keys::prefix(prefix))).kvs.size();
}

void WithServer::compact() const {
  must(etcd_.put("compaction", ""));
  const std::int64_t revision = must(etcd_.put("compaction", "")).header.revision;
  must(etcd_.call(CompactionRequest{.revision = revision}));
}

}  // namespace etcd::client::testing
