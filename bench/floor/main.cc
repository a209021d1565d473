// etcd_floor DIRECTORY CERT KEY: the least that three members can cost under the everyday load.
//
// Three processes of one thread each exchange raft's messages over TLS, sync each entry to a file,
// and send answers and events of the usual sizes. They have no HTTP/2, no keys and no database.
// This process is their client, and takes the commands of tests/compat/cmd/everyday.
#include <fcntl.h>
#include <netinet/in.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <chrono>
#include <csignal>
#include <deque>
#include <iostream>
#include <map>
#include <set>
#include <vector>

#include "base/check.h"
#include "base/log.h"
#include "bench/floor/link.h"
#include "rpc/tcp_options.h"
#include "tls/context.h"

namespace etcd::bench {
namespace {

using std::chrono::nanoseconds;

constexpr std::size_t kMembers = 3;  // The first one leads.
constexpr std::size_t kResources = 20;
constexpr nanoseconds kHeartbeatInterval = std::chrono::milliseconds(100);
constexpr std::size_t kLogBytes = 64'000'000;

struct End {
  int socket;
  std::unique_ptr<tls::Session> session;
};

// Both ends of a connection over loopback, after the handshake.
std::array<End, 2> connect_ends(tls::Context& server, tls::Context& client) {
  sockaddr_in address{.sin_family = AF_INET, .sin_port = 0, .sin_addr = {}, .sin_zero = {}};
  address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
  auto* const any = reinterpret_cast<sockaddr*>(&address);
  socklen_t length = sizeof address;
  const int listener = ::socket(AF_INET, SOCK_STREAM, 0);
  const int dialed = ::socket(AF_INET, SOCK_STREAM, 0);
  CHECK(::bind(listener, any, length) == 0 && ::listen(listener, 1) == 0);
  CHECK(::getsockname(listener, any, &length) == 0 && ::connect(dialed, any, length) == 0);
  const int accepted = ::accept(listener, nullptr, nullptr);
  ::close(listener);
  std::array ends{End{accepted, server.accept(accepted, {})},
                  End{dialed, client.connect(dialed, "127.0.0.1")}};
  for (const End& end : ends) {
    ::fcntl(end.socket, F_SETFL, O_NONBLOCK);
    rpc::set_tcp_options(end.socket);
  }
  for (int finished = 0; finished < 2;) {
    finished = 0;
    for (const End& end : ends) {
      const tls::Session::Outcome outcome = end.session->handshake();
      CHECK(outcome != tls::Session::Outcome::kFailed, end.session->error());
      finished += outcome == tls::Session::Outcome::kDone ? 1 : 0;
    }
  }
  return ends;
}

class FloorMember {
 public:
  FloorMember(std::size_t number, const std::string& directory, std::vector<End> peers,
              std::vector<End> clients)
      : number_(number),
        log_(::open((directory + "/" + std::to_string(number)).c_str(), O_CREAT | O_RDWR, 0600)) {
    // Blocks that were written before need no sync of the file's metadata.
    const std::string zeros(kLogBytes, '\0');
    CHECK(::write(log_, zeros.data(), zeros.size()) == std::ssize(zeros) && ::fsync(log_) == 0);
    const auto receiver = std::bind_front(&FloorMember::receive, this);
    for (End& end : peers) peers_.emplace_back(loop_, end.socket, std::move(end.session), receiver);
    for (End& end : clients)
      clients_.emplace_back(loop_, end.socket, std::move(end.session), receiver);
    loop_.at_end_of_pass([this] { end_pass(); });
    if (is_leader()) tick();
  }

  void run() { loop_.run(); }

 private:
  bool is_leader() const { return number_ == 0; }
  Link& client_of(std::uint64_t update) { return clients_[update % kResources]; }

  void tell_peers(Message message) {
    for (Link& peer : peers_) peer.send(message);
  }

  void tick() {
    tell_peers({Kind::kHeartbeat, 0});
    loop_.timers().start(ticker_, loop_.now_ns() + kHeartbeatInterval.count());
  }

  void receive(Link& from, Message message) {
    const std::uint64_t number = message.number;
    switch (message.kind) {
      case Kind::kRead:
        reads_.insert(number);
        return tell_peers({is_leader() ? Kind::kHeartbeat : Kind::kReadIndex, number});
      case Kind::kReadIndex: return from.send({Kind::kReadIndexAnswer, number});
      case Kind::kHeartbeat: return from.send({Kind::kHeartbeatAnswer, number});
      case Kind::kReadIndexAnswer:
      case Kind::kHeartbeatAnswer:
        if (reads_.erase(number) > 0) client_of(number).send({Kind::kReadAnswer, number});
        return;
      case Kind::kWrite:
      case Kind::kProposal:
        if (is_leader()) unapplied_.push_back(number);
        return tell_peers({is_leader() ? Kind::kAppend : Kind::kProposal, number});
      case Kind::kAppend: return unapplied_.push_back(number);
      case Kind::kAppendAnswer:
        if (number > applied_) tell_peers({Kind::kCommit, number});
        return apply_up_to(number);
      case Kind::kCommit: from.send({Kind::kCommitAnswer, number}); return apply_up_to(number);
      default: return;
    }
  }

  void apply_up_to(std::uint64_t index) {
    for (; applied_ < index; ++applied_, unapplied_.pop_front()) {
      const std::uint64_t update = unapplied_.front();
      if (update % kMembers == number_) client_of(update).send({Kind::kWriteAnswer, update});
      client_of(update).send({Kind::kEvent, update});
    }
  }

  // One sync covers all entries of a pass.
  void end_pass() {
    const std::uint64_t last = applied_ + unapplied_.size();
    if (last == synced_) return;
    for (Link& peer : peers_) peer.flush();
    const std::string entries((last - synced_) * size_of(Kind::kAppend), 'x');
    synced_ = last;
    if (log_end_ + entries.size() > kLogBytes) log_end_ = 0;
    const auto at = static_cast<off_t>(std::exchange(log_end_, log_end_ + entries.size()));
    CHECK(::pwrite(log_, entries.data(), entries.size(), at) > 0 && ::fdatasync(log_) == 0);
    if (!is_leader()) tell_peers({Kind::kAppendAnswer, last});
  }

  const std::size_t number_;
  const int log_;
  rpc::Loop loop_{base::system_clock()};
  rpc::Timer ticker_{[this] { tick(); }};
  std::deque<Link> peers_;  // A follower has only the leader.
  std::deque<Link> clients_;
  std::set<std::uint64_t> reads_;
  std::deque<std::uint64_t> unapplied_;
  std::uint64_t applied_ = 0;
  std::uint64_t synced_ = 0;
  std::size_t log_end_ = 0;
};

class FloorClient {
 public:
  // `ends` has the connections of each member in turn.
  explicit FloorClient(std::vector<End> ends) {
    const auto receiver = std::bind_front(&FloorClient::receive, this);
    for (End& end : ends) links_.emplace_back(loop_, end.socket, std::move(end.session), receiver);
  }

  void run_phase(bool is_paced, std::uint64_t count, nanoseconds length) {
    times_.clear();
    const std::uint64_t first = begun_;
    const nanoseconds start = now();
    const auto is_due = [&] {
      const auto paced = static_cast<std::uint64_t>((now() - start).count()) * count / rpc::kSecond;
      return begun_ - first < (is_paced ? paced : times_.size() + count);
    };
    for (; now() < start + length; loop_.run_once(1)) {
      while (is_due()) begin_update();
    }
    while (times_.size() < begun_ - first) loop_.run_once(-1);
    std::ranges::sort(times_);
    std::cout << R"({"updates":)" << times_.size() << R"(,"p50_us":)" << percentile_us(50)
              << R"(,"p99_us":)" << percentile_us(99) << "}\n"
              << std::flush;
  }

 private:
  nanoseconds now() { return nanoseconds(loop_.clock().monotonic_ns()); }
  std::int64_t percentile_us(std::size_t percent) const {
    return times_.at(times_.size() * percent / 100).count() / 1000;
  }

  void begin_update() {
    const std::uint64_t update = ++begun_;
    Link& link = links_[update % kMembers * kResources + update % kResources];
    link.send({Kind::kRead, update});
    link.flush();
  }

  void receive(Link& from, Message message) {
    if (message.kind == Kind::kReadAnswer) {
      writes_[message.number] = now();
      from.send({Kind::kWrite, message.number});
    } else if (message.kind == Kind::kWriteAnswer) {
      times_.push_back(now() - writes_.extract(message.number).mapped());
    }
  }

  rpc::Loop loop_{base::system_clock()};
  std::deque<Link> links_;
  std::uint64_t begun_ = 0;
  std::map<std::uint64_t, nanoseconds> writes_;  // When each write in flight began.
  std::vector<nanoseconds> times_;
};

std::shared_ptr<tls::Context> open_context(tls::Role role, const tls::Settings& settings) {
  auto context = tls::Context::open(role, settings, {}, base::system_clock(), base::null_logger());
  CHECK(context, context.error().detail);
  return *context;
}

void run_floor(const std::string& directory, const tls::Settings& settings) {
  const auto server = open_context(tls::Role::kServer, settings);
  const auto client = open_context(tls::Role::kClient, settings);
  std::array<std::vector<End>, kMembers> peers;
  std::array<std::vector<End>, kMembers> clients;
  std::vector<End> own;
  const auto connect = [&](std::vector<End>& accepting, std::vector<End>& dialing) {
    auto [accepted, dialed] = connect_ends(*server, *client);
    accepting.push_back(std::move(accepted));
    dialing.push_back(std::move(dialed));
  };
  for (std::size_t member = 0; member < kMembers; ++member) {
    if (member > 0) connect(peers[0], peers[member]);
    for (std::size_t resource = 0; resource < kResources; ++resource) connect(clients[member], own);
  }
  std::string pids;
  for (std::size_t member = 0; member < kMembers; ++member) {
    const pid_t pid = ::fork();
    CHECK(pid >= 0);
    if (pid == 0) {
      ::prctl(PR_SET_PDEATHSIG, SIGKILL);
      FloorMember(member, directory, std::move(peers[member]), std::move(clients[member])).run();
    }
    pids += (pids.empty() ? "" : ",") + std::to_string(pid);
  }
  std::cout << R"({"pids":[)" << pids << "]}\n" << std::flush;
  FloorClient load(std::move(own));
  std::string kind;
  std::uint64_t count = 0;
  for (double seconds = 0; std::cin >> kind >> count >> seconds;) {
    const std::chrono::duration<double> length(seconds);
    load.run_phase(kind == "rate", count, std::chrono::duration_cast<nanoseconds>(length));
  }
}

}  // namespace
}  // namespace etcd::bench

int main(int argc, char** argv) {
  if (argc != 4) {
    std::cerr << "usage: etcd_floor DIRECTORY CERT KEY\n";
    return 2;
  }
  etcd::tls::Settings settings;
  settings.cert_file = settings.trusted_ca_file = argv[2];
  settings.key_file = argv[3];
  etcd::bench::run_floor(argv[1], settings);
}
