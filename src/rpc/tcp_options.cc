#include "rpc/tcp_options.h"

#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/socket.h>

#include <algorithm>
#include <array>

#ifndef SO_BUF_LOCK  // The headers of kernels before 5.14 lack it.
#define SO_BUF_LOCK 72
#endif

namespace etcd::rpc {

namespace {

constexpr int kKeepaliveSeconds = 30;
constexpr int kMaxUnsentBytes = 64 << 10;

// All zeros for a Unix socket.
tcp_info tcp_info_of(int socket) {
  tcp_info info{};
  socklen_t length = sizeof info;
  getsockopt(socket, IPPROTO_TCP, TCP_INFO, &info, &length);
  return info;
}

bool has_retried_for(const tcp_info& info, std::int64_t time_ns) {
  const int tries = std::max(info.tcpi_retransmits, info.tcpi_probes);  // since the last answer
  return tries > 1 && info.tcpi_last_ack_recv > time_ns / 1'000'000;
}

}  // namespace

void set_option(int socket, int level, int option, int value) {
  setsockopt(socket, level, option, &value, sizeof value);
}

void set_tcp_options(int socket) {
  set_option(socket, IPPROTO_TCP, TCP_NODELAY, 1);
  set_option(socket, SOL_SOCKET, SO_KEEPALIVE, 1);
  set_option(socket, IPPROTO_TCP, TCP_KEEPIDLE, kKeepaliveSeconds);
  set_option(socket, IPPROTO_TCP, TCP_KEEPINTVL, kKeepaliveSeconds);
}

void limit_unsent(int socket) {
  set_option(socket, IPPROTO_TCP, TCP_NOTSENT_LOWAT, kMaxUnsentBytes);
}

int exchange_first_receive_buffer(int listener, int bytes) {
  int locks = 0;
  int before = 0;
  socklen_t length = sizeof(int);
  if (getsockopt(listener, SOL_SOCKET, SO_BUF_LOCK, &locks, &length) != 0) return 0;
  // Setting a size locks it, so check first that the lock can be undone. Under QEMU's user mode,
  // this option can be read but not set.
  if (setsockopt(listener, SOL_SOCKET, SO_BUF_LOCK, &locks, length) != 0) return 0;
  if (getsockopt(listener, SOL_SOCKET, SO_RCVBUF, &before, &length) != 0) return 0;
  set_option(listener, SOL_SOCKET, SO_RCVBUF, bytes / 2);  // The kernel doubles it (socket(7)).
  set_option(listener, SOL_SOCKET, SO_BUF_LOCK, locks);
  return before;
}

void limit_unacknowledged(int socket, std::int64_t time_ns) {
  set_option(socket, IPPROTO_TCP, TCP_USER_TIMEOUT, static_cast<int>(time_ns / 1'000'000));
}

bool is_unanswered(int socket, std::int64_t time_ns) {
  return has_retried_for(tcp_info_of(socket), time_ns);
}

// The C library's tcp_info ends before tcpi_bytes_acked, and the kernel's header conflicts with it.
std::uint64_t acknowledged_bytes(int socket) {
  constexpr std::size_t kBytesAckedWord = 15;
  std::array<std::uint64_t, kBytesAckedWord + 1> info{};
  socklen_t length = sizeof info;
  getsockopt(socket, IPPROTO_TCP, TCP_INFO, info.data(), &length);
  return info.back();
}

bool AnswerWatch::is_unanswered(int socket, std::int64_t now_ns, std::int64_t time_ns) {
  const tcp_info info = tcp_info_of(socket);
  const bool has_retried = has_retried_for(info, time_ns);
  if (info.tcpi_unacked == 0) {
    waits_since_ns_ = 0;
    return has_retried;
  }
  if (waits_since_ns_ == 0) waits_since_ns_ = now_ns;
  return has_retried ||
         (now_ns - waits_since_ns_ >= time_ns && info.tcpi_last_ack_recv >= time_ns / 1'000'000);
}

}  // namespace etcd::rpc
