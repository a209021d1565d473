#include "tests/e2e/client/relay.h"

#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#include <cerrno>
#include <chrono>
#include <utility>

#include "base/check.h"

namespace etcd::client::testing {

namespace {

int call_with_address(int (*function)(int, const sockaddr*, socklen_t), int socket,
                      const std::string& path) {
  sockaddr_un address{};
  address.sun_family = AF_UNIX;
  CHECK(path.copy(address.sun_path, sizeof address.sun_path - 1) == path.size(), path);
  return function(socket, reinterpret_cast<const sockaddr*>(&address), sizeof address);
}

void close_socket(int& socket) {
  if (socket >= 0) ::close(std::exchange(socket, -1));
}

// Returns what has arrived. Closes the socket if its peer has.
std::string receive(int& socket) {
  if (socket < 0) return {};
  char bytes[65536];
  const ssize_t size = ::recv(socket, bytes, sizeof bytes, MSG_DONTWAIT);
  if (size > 0) return {bytes, static_cast<std::size_t>(size)};
  if (size == 0 || errno != EAGAIN) close_socket(socket);
  return {};
}

void send_all(int socket, const std::string& bytes) {
  if (socket >= 0 && !bytes.empty()) ::send(socket, bytes.data(), bytes.size(), MSG_NOSIGNAL);
}

}  // namespace

Relay::Relay(const std::string& path, std::string server_path)
    : server_path_(std::move(server_path)),
      listener_(::socket(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0)) {
  CHECK(call_with_address(::bind, listener_, path) == 0 && ::listen(listener_, 16) == 0, errno);
  thread_ = std::thread([this] { run(); });
}

Relay::~Relay() {
  is_stopping_ = true;
  thread_.join();
  for (Connection& connection : connections_) {
    close_socket(connection.client);
    close_socket(connection.server);
  }
  ::close(listener_);
}

void Relay::hold_requests() {
  const std::lock_guard lock(mutex_);
  for (Connection& connection : connections_) connection.holds_requests = true;
}

void Relay::drop_responses() {
  const std::lock_guard lock(mutex_);
  for (Connection& connection : connections_) connection.drops_responses = true;
}

std::size_t Relay::count_held(std::string_view text) const {
  const std::lock_guard lock(mutex_);
  std::size_t count = 0;
  for (const Connection& connection : connections_) {
    const std::string& held = connection.held;
    for (auto at = held.find(text); at != std::string::npos; at = held.find(text, at + 1)) ++count;
  }
  return count;
}

void Relay::deliver_held_requests() {
  const std::lock_guard lock(mutex_);
  for (Connection& connection : connections_)
    send_all(connection.server, std::exchange(connection.held, {}));
}

void Relay::disconnect_clients() {
  const std::lock_guard lock(mutex_);
  for (Connection& connection : connections_) close_socket(connection.client);
}

void Relay::begin_outage() {
  const std::lock_guard lock(mutex_);
  is_down_ = true;
  for (Connection& connection : connections_) close_socket(connection.client);
}

void Relay::end_outage() {
  const std::lock_guard lock(mutex_);
  is_down_ = false;
}

void Relay::run() {
  while (!is_stopping_) {
    std::this_thread::sleep_for(std::chrono::milliseconds(1));
    const std::lock_guard lock(mutex_);
    accept_clients();
    for (Connection& connection : connections_) forward(connection);
  }
}

void Relay::accept_clients() {
  int client = ::accept4(listener_, nullptr, nullptr, SOCK_CLOEXEC);
  if (client < 0 || is_down_) return close_socket(client);
  Connection& connection = connections_.emplace_back();
  connection.client = client;
  connection.server = ::socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0);
  if (call_with_address(::connect, connection.server, server_path_) != 0)
    close_socket(connection.server);
}

void Relay::forward(Connection& connection) {
  connection.held += receive(connection.client);
  if (!connection.holds_requests) send_all(connection.server, std::exchange(connection.held, {}));
  const std::string responses = receive(connection.server);
  if (!connection.drops_responses) send_all(connection.client, responses);
  if (connection.server < 0) close_socket(connection.client);
  if (connection.client < 0 && !connection.holds_requests) close_socket(connection.server);
}

}  // namespace etcd::client::testing
