// Relay: forwards connections from one Unix socket to another, and disturbs them on demand.
#pragma once

#include <atomic>
#include <list>
#include <mutex>
#include <string>
#include <string_view>
#include <thread>

namespace etcd::client::testing {

class Relay {
 public:
  Relay(const std::string& path, std::string server_path);
  ~Relay();

  // These two affect the connections that exist. Later ones work.
  void hold_requests();
  void drop_responses();
  // Counts how often `text` occurs in the held requests.
  std::size_t count_held(std::string_view text) const;
  bool holds(std::string_view text) const { return count_held(text) > 0; }
  // Sends the held requests to the server, also those of clients that were disconnected.
  void deliver_held_requests();

  void disconnect_clients();
  // An outage disconnects all clients, also those that connect during it.
  void begin_outage();
  void end_outage();

 private:
  struct Connection {
    int client = -1;
    int server = -1;
    bool holds_requests = false;
    bool drops_responses = false;
    std::string held = {};
  };

  void run();
  void accept_clients();
  static void forward(Connection& connection);

  const std::string server_path_;
  const int listener_;
  mutable std::mutex mutex_;
  std::list<Connection> connections_;
  bool is_down_ = false;
  std::atomic<bool> is_stopping_ = false;
  std::thread thread_;
};

}  // namespace etcd::client::testing
