// etcd_handshake_load: clients that connect over TLS, make one small request each, and go; prints one line of JSON. Each handshake is a full one.
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <openssl/ssl.h>
#include <sys/socket.h>
#include <unistd.h>

#include <atomic>
#include <cstdlib>
#include <iostream>
#include <memory>
#include <string>
#include <string_view>
#include <thread>
#include <vector>

#include "base/clock.h"

namespace etcd::bench {
namespace {

constexpr const char* kUsage =
    "etcd_handshake_load PORT SECONDS CLIENTS [PEM]   (at a time; against 127.0.0.1; PEM: what the clients show, with its key)\n";
constexpr std::string_view kRequest = "GET /version HTTP/1.1\r\nHost: bench\r\nConnection: close\r\n\r\n";

template <typename T, void (*kFree)(T*)>
struct Free {
  void operator()(T* object) const { kFree(object); }
};
using Context = std::unique_ptr<SSL_CTX, Free<SSL_CTX, SSL_CTX_free>>;
using Session = std::unique_ptr<SSL, Free<SSL, SSL_free>>;

// As little work as a client can have: its time is the server's on a machine of few cores.
Context make_context() {
  Context context(SSL_CTX_new(TLS_client_method()));
  SSL_CTX_set_cert_verify_callback(context.get(), [](X509_STORE_CTX*, void*) { return 1; }, nullptr);
  SSL_CTX_set_session_cache_mode(context.get(), SSL_SESS_CACHE_OFF);
  // The only group on offer, so both servers use the same key exchange.
  if (SSL_CTX_set1_groups_list(context.get(), "X25519MLKEM768") != 1)
    SSL_CTX_set1_groups_list(context.get(), "X25519");
  return context;
}

// Whether the server has answered.
bool ask_once(SSL_CTX* context, int fd) {
  const Session session(SSL_new(context));
  SSL_set_fd(session.get(), fd);
  if (SSL_connect(session.get()) != 1) return false;
  if (SSL_write(session.get(), kRequest.data(), static_cast<int>(kRequest.size())) <= 0) return false;
  char answer[512];
  const int size = SSL_read(session.get(), answer, sizeof answer);
  return size > 0 && std::string_view(answer, static_cast<std::size_t>(size)).starts_with("HTTP/1.1 200");
}

bool connect_once(SSL_CTX* context, std::uint16_t port) {
  sockaddr_in server{};
  server.sin_family = AF_INET;
  server.sin_port = htons(port);
  server.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
  const int fd = ::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
  const int at_once = 1;  // as the clients of etcd have it; else the request waits for the acknowledgement of the handshake's end
  ::setsockopt(fd, IPPROTO_TCP, TCP_NODELAY, &at_once, sizeof at_once);
  const bool answered = ::connect(fd, reinterpret_cast<const sockaddr*>(&server), sizeof server) == 0 && ask_once(context, fd);
  ::close(fd);
  return answered;
}

int main(int argc, char** argv) {
  if (argc != 4 && argc != 5) {
    std::cerr << kUsage;
    return 2;
  }
  const auto port = static_cast<std::uint16_t>(std::atoi(argv[1]));
  const Context context = make_context();
  if (argc == 5 && (SSL_CTX_use_certificate_chain_file(context.get(), argv[4]) != 1 ||
                    SSL_CTX_use_PrivateKey_file(context.get(), argv[4], SSL_FILETYPE_PEM) != 1)) {
    std::cerr << argv[4] << ": no certificate with its key\n";
    return 2;
  }
  base::Clock& clock = base::system_clock();
  const std::int64_t began_ns = clock.monotonic_ns();
  const std::int64_t end_ns = began_ns + static_cast<std::int64_t>(std::atof(argv[2]) * 1e9);
  std::atomic<int> made{0};
  std::atomic<int> failed{0};
  std::vector<std::jthread> clients;
  for (int i = std::atoi(argv[3]); i > 0; --i) {
    clients.emplace_back([&] {
      while (clock.monotonic_ns() < end_ns) ++(connect_once(context.get(), port) ? made : failed);
    });
  }
  clients.clear();
  const double seconds = static_cast<double>(clock.monotonic_ns() - began_ns) / 1e9;
  std::cout << "{\"made\":" << made << ",\"failed\":" << failed << ",\"per_second\":" << made / seconds << "}\n";
  return failed == 0 ? 0 : 1;
}

}  // namespace
}  // namespace etcd::bench

int main(int argc, char** argv) { return etcd::bench::main(argc, argv); }
