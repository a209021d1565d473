#include "rpc/server.h"

#include <algorithm>
#include <atomic>

#include "base/check.h"
#include "rpc/connection.h"
#include "rpc/handshakes.h"
#include "rpc/listener.h"
#include "rpc/shard.h"
#include "rpc/tcp_options.h"

namespace etcd::rpc {

namespace {

constexpr int kAcceptsAtOnce = 64;
constexpr std::int64_t kAcceptPause = 100'000'000;  // when descriptors or allowed connections have run out
constexpr int kSmallReceiveBufferBytes = 8 << 10;

}  // namespace

// Shared with the tasks that it posts to its loops, so that those find out when it has closed.
struct Server::Core : std::enable_shared_from_this<Core> {
  struct Socket {
    Socket(Listener of, Serves what, std::shared_ptr<const TlsListen> how)
        : listener(std::move(of)), serves(what), tls(std::move(how)) {}
    Listener listener;
    Serves serves;
    std::shared_ptr<const TlsListen> tls;  // none: plain
    Timer pause;
    std::int64_t held_until_ns = 0;
    int usual_receive_bytes = 0;
  };

  Core(Options options, const ServiceTable& services, HttpHandler http, std::vector<Loop*> on_loops,
       base::Logger& logger, std::vector<Loop*> handshake_loops)
      : parts(std::make_shared<const ServerParts>(ServerParts{std::move(options), services, std::move(http), logger})),
        loops(std::move(on_loops)) {
    CHECK(!loops.empty());
    for (Loop* loop : loops) {
      shards.push_back(std::make_shared<Shard>(parts, *loop));
      connections.push_back(std::make_unique<Connections>(shards.back(), [this] { open.fetch_sub(1); }));
    }
    if (handshake_loops.empty()) handshake_loops = loops;
    const std::size_t most = std::max<std::size_t>(1, parts->options.max_handshakes / handshake_loops.size());
    for (Loop* loop : handshake_loops) {
      handshakes.push_back(std::make_shared<Handshakes>(*loop, parts->options, logger, most));
    }
  }

  // Loop 0.
  void start(std::unique_ptr<Socket> socket);
  void accept_some(Socket& socket);
  void pause(Socket& socket);
  void deal_out(Listener::Accepted accepted, const Socket& socket, Serves serves);
  void size_receive_buffers();
  void stop_accepting();
  // Any thread.
  void adopt(std::size_t to, std::unique_ptr<Channel> channel, std::shared_ptr<const Peer> peer, Serves serves);
  void check_drained();

  // Runs `task` on that loop unless the server has closed by then.
  void post(std::size_t loop, base::UniqueFunction<void()> task) {
    loops[loop]->post([self = shared_from_this(), run = std::move(task)]() mutable {
      if (!self->closed) run();
    });
  }
  void close();

  std::shared_ptr<const ServerParts> parts;
  std::vector<Loop*> loops;
  std::vector<std::shared_ptr<Shard>> shards;
  std::vector<std::unique_ptr<Connections>> connections;
  std::atomic<std::size_t> open = 0;
  std::atomic<bool> closed = false;
  std::atomic<bool> is_serving = false;
  std::vector<std::shared_ptr<Handshakes>> handshakes;

  // Loop 0.
  std::vector<std::unique_ptr<Socket>> sockets;
  std::size_t next_loop = 0;
  std::size_t next_handshake = 0;
  std::uint64_t flush_hook = 0;  // Runs while there are sockets.
  bool is_saving_memory = false;
  bool draining = false;
  base::UniqueFunction<void()> drained;
  Timer drain_check;
  std::int64_t drain_deadline_ns = 0;
};

void Server::Core::start(std::unique_ptr<Socket> socket) {
  if (draining) return;
  if (sockets.empty()) flush_hook = loops[0]->at_flush([this] { size_receive_buffers(); });
  Socket& added = *sockets.emplace_back(std::move(socket));
  added.held_until_ns = loops[0]->now_ns() + parts->options.hold_before_serving.count();
  added.pause.set_callback([this, &added] { loops[0]->change(added.listener.fd(), EPOLLIN); });
  loops[0]->watch(added.listener.fd(), EPOLLIN, [this, &added](std::uint32_t) { accept_some(added); });
}

void Server::Core::accept_some(Socket& socket) {
  const std::size_t most = parts->options.max_connections;
  for (int i = 0; i < kAcceptsAtOnce; ++i) {
    if (most != 0 && open.load() >= most) return pause(socket);
    const bool is_early = !is_serving.load();
    if (is_early && loops[0]->now_ns() < socket.held_until_ns) return pause(socket);
    bool out_of_descriptors = false;
    Listener::Accepted accepted = socket.listener.accept(out_of_descriptors);
    if (out_of_descriptors) return pause(socket);
    if (!accepted.socket.is_open()) return;
    if (is_early && socket.serves == Serves::kGrpcOnly) continue;
    open.fetch_add(1);
    deal_out(std::move(accepted), socket, is_early ? Serves::kHttpOnly : socket.serves);
  }
}

// Leaves connections in the system's queue for a while.
void Server::Core::pause(Socket& socket) {
  loops[0]->change(socket.listener.fd(), 0);
  loops[0]->timers().start(socket.pause, loops[0]->now_ns() + kAcceptPause);
}

void Server::Core::deal_out(Listener::Accepted accepted, const Socket& socket, Serves serves) {
  const std::size_t to = next_loop++ % loops.size();
  if (socket.tls == nullptr) {
    return adopt(to, socket_channel(std::move(accepted.socket)), std::move(accepted.peer), serves);
  }
  auto done = [self = shared_from_this(), to, serves](std::unique_ptr<Channel> channel,
                                                      std::shared_ptr<const Peer> peer) {
    if (channel == nullptr) return void(self->open.fetch_sub(1));
    self->adopt(to, std::move(channel), std::move(peer), serves);
  };
  const auto& handshaker = handshakes[next_handshake++ % handshakes.size()];
  handshaker->begin(std::move(accepted), socket.tls, serves, std::move(done));
}

void Server::Core::adopt(std::size_t to, std::unique_ptr<Channel> channel, std::shared_ptr<const Peer> peer,
                         Serves serves) {
  if (loops[to]->runs_here()) return connections[to]->adopt(std::move(channel), std::move(peer), serves);
  post(to, [this, to, channel = std::move(channel), peer = std::move(peer), serves]() mutable {
    connections[to]->adopt(std::move(channel), std::move(peer), serves);
  });
}

// The kernel takes up to 128 KiB of input from a connection before it is accepted or can be
// refused, and the cgroup pays for that. When memory is short, connections start with less.
void Server::Core::size_receive_buffers() {
  const base::MemoryBudget& memory = *parts->options.memory;
  const bool is_short = memory.is_nearly_spent() || memory.has_waiters(MemoryKind::kLargeRequests);
  if (std::exchange(is_saving_memory, is_short) == is_short) return;
  for (const auto& socket : sockets) {
    const int listener = socket->listener.fd();
    int& usual = socket->usual_receive_bytes;
    if (is_short) {
      usual = exchange_first_receive_buffer(listener, kSmallReceiveBufferBytes);
    } else if (usual != 0) {
      exchange_first_receive_buffer(listener, usual);
    }
  }
}

void Server::Core::stop_accepting() {
  if (!sockets.empty()) loops[0]->remove_flush_hook(flush_hook);
  for (const auto& socket : sockets) {
    socket->pause.cancel();
    loops[0]->unwatch(socket->listener.fd());
  }
  sockets.clear();
  for (const auto& handshaker : handshakes) handshaker->drain();
}

void Server::Core::check_drained() {
  const std::int64_t now_ns = loops[0]->now_ns();
  if (open.load() == 0) {
    if (auto done = std::exchange(drained, nullptr)) done();
    return;
  }
  if (now_ns >= drain_deadline_ns) {
    drain_deadline_ns = kNoDeadline;
    for (std::size_t i = 0; i < loops.size(); ++i) post(i, [this, i] { connections[i]->close_all(); });
  }
  constexpr std::int64_t kCheckEvery = 5'000'000;
  loops[0]->timers().start(drain_check, std::min(drain_deadline_ns, now_ns + kCheckEvery));
}

void Server::Core::close() {
  closed = true;
  drain_check.cancel();
  stop_accepting();
  for (const auto& handshaker : handshakes) handshaker->close_all();
  for (const auto& each : connections) each->close_all();
  connections.clear();
  for (const auto& shard : shards) shard->close();
}

Server::Server(Options options, const ServiceTable& services, HttpHandler http, std::vector<Loop*> loops,
               base::Logger& logger, std::vector<Loop*> handshake_loops)
    : core_(std::make_shared<Core>(std::move(options), services, std::move(http), std::move(loops), logger,
                                   std::move(handshake_loops))) {}

Server::~Server() {
  core_->close();
}

Result<std::string> Server::listen(const std::string& address, Serves serves, std::shared_ptr<const TlsListen> tls) {
  serve();
  return bind(address, serves, std::move(tls));
}

Result<std::string> Server::bind(const std::string& address, Serves serves, std::shared_ptr<const TlsListen> tls) {
  TRY_ASSIGN(Listener listener, Listener::bind(address));
  const std::int64_t unacknowledged_ns = core_->parts->options.unacknowledged_timeout_ns;
  if (unacknowledged_ns != 0) limit_unacknowledged(listener.fd(), unacknowledged_ns);
  if (core_->parts->options.limits_unsent) limit_unsent(listener.fd());
  TRY(listener.listen());
  std::string bound = listener.address();
  auto socket = std::make_unique<Core::Socket>(std::move(listener), serves, std::move(tls));
  core_->post(0, [core = core_.get(), socket = std::move(socket)]() mutable { core->start(std::move(socket)); });
  return bound;
}

void Server::serve() {
  if (core_->is_serving.exchange(true)) return;
  core_->post(0, [core = core_.get()] {
    for (const auto& socket : core->sockets) core->loops[0]->change(socket->listener.fd(), EPOLLIN);
  });
}

void Server::drain(std::int64_t grace_ns, base::UniqueFunction<void()> drained) {
  core_->post(0, [core = core_.get(), grace_ns, done = std::move(drained)]() mutable {
    CHECK(!core->draining, "a server is drained once");
    core->draining = true;
    core->stop_accepting();
    core->drained = std::move(done);
    core->drain_deadline_ns = core->loops[0]->now_ns() + grace_ns;
    core->drain_check.set_callback([core] { core->check_drained(); });
    for (std::size_t i = 0; i < core->loops.size(); ++i) {
      core->post(i, [core, i] { core->connections[i]->drain(); });
    }
    core->check_drained();
  });
}

ClientsUsage Server::clients() const {
  ClientsUsage sum;
  for (const auto& shard : core_->shards) shard->add_to(sum);
  return sum;
}

const ServiceTable& Server::services() const {
  return core_->parts->services;
}

Counters Server::counters() const {
  Counters sum;
  for (const auto& shard : core_->shards) shard->add_to(sum);
  return sum;
}

}  // namespace etcd::rpc
