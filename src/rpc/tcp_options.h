// The options of TCP sockets, dialled and accepted ones.
#pragma once

#include <cstdint>

#include "rpc/options.h"

namespace etcd::rpc {

// Between members: a connection ends if the other member acknowledges nothing for so long.
inline constexpr std::int64_t kPeerUnacknowledgedNs = 20 * kSecond;

// setsockopt(2) for an option that is a number.
void set_option(int socket, int level, int option, int value);
// No delays for small packets; an end that has vanished is noticed as soon as Go would notice it.
void set_tcp_options(int socket);
// The socket takes no more output while 64 KiB wait that it has not sent. Otherwise a client that
// does not read would hold up to 4 MiB in the kernel, which the cgroup pays for and the memory
// budget cannot limit. A listening socket hands it on to its connections.
void limit_unsent(int socket);
// Sets the receive buffer that the next connections of a listening socket start with. The kernel
// still grows the buffer of a connection as fast as its input is read. Returns the size before, or
// 0 if nothing has changed: before Linux 5.14, a size that is set stays fixed.
int exchange_first_receive_buffer(int listener, int bytes);
// Output that is not acknowledged for so long breaks the connection. A listening socket hands it on to its connections (tcp(7)).
void limit_unacknowledged(int socket, std::int64_t time_ns);
// Whether the other end's system has answered nothing for so long, though it was tried more than once. Unlike the limit above this spares a process that
// takes its time to read: its system answers.
bool is_unanswered(int socket, std::int64_t time_ns);

// How many bytes the other end's system has acknowledged; 0 if that is not known.
std::uint64_t acknowledged_bytes(int socket);

// Finds out whether the other end's system answers, even when TCP retries rarely: after a cut in
// one direction TCP takes the length of the cut for the time of a round trip. Owner: the writer of
// the socket, which calls is_unanswered() at intervals.
class AnswerWatch {
 public:
  // Returns true if sent data has been unacknowledged for `time_ns`, or if the free function
  // is_unanswered() would return true.
  bool is_unanswered(int socket, std::int64_t now_ns, std::int64_t time_ns);

 private:
  std::int64_t waits_since_ns_ = 0;  // 0: all was answered at the last look
};

}  // namespace etcd::rpc
