#include "rpc/tcp_options.h"

#include <gtest/gtest.h>
#include <linux/filter.h>
#include <sys/socket.h>
#include <unistd.h>

#include <cerrno>
#include <chrono>
#include <string>
#include <thread>

#include "base/clock.h"
#include "base/testing/emulator.h"
#include "rpc/listener.h"
#include "rpc/socket_address.h"

namespace etcd::rpc {
namespace {

// Drops what comes in before the system answers it, as if the host were gone.
// Returns false if the kernel allows such a filter only to root.
bool silence(int socket) {
  sock_filter drop{BPF_RET | BPF_K, 0, 0, 0};
  const sock_fprog program{1, &drop};
  if (setsockopt(socket, SOL_SOCKET, SO_ATTACH_FILTER, &program, sizeof program) == 0) return true;
  EXPECT_TRUE(errno == EPERM && ::geteuid() != 0);
  return false;
}

TEST(TcpOptions, AHostThatIsGoneIsToldFromOneWhoseProcessReadsNothing) {
  if (base::is_emulated()) GTEST_SKIP() << "an emulator cuts TCP_INFO to four bytes";
  Listener listener = *Listener::bind("127.0.0.1:0");
  ASSERT_TRUE(listener.listen());
  const SocketAddress address = *numeric_address(listener.address());
  const Descriptor other(::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0));
  ASSERT_EQ(::connect(other.get(), address.get(), address.length), 0);
  bool out_of_descriptors = false;
  Listener::Accepted accepted;
  while (!accepted.socket.is_open()) accepted = listener.accept(out_of_descriptors);
  const int socket = accepted.socket.get();
  const std::string much(1 << 20, 'x');
  while (::send(socket, much.data(), much.size(), MSG_DONTWAIT | MSG_NOSIGNAL) > 0) continue;
  EXPECT_FALSE(is_unanswered(socket, 0));
  if (!silence(other.get())) GTEST_SKIP() << "only root may filter a TCP socket here";
  for (int i = 0; i < 1000 && !is_unanswered(socket, 0); ++i) std::this_thread::sleep_for(std::chrono::milliseconds(10));
  EXPECT_TRUE(is_unanswered(socket, 0));
  EXPECT_FALSE(is_unanswered(socket, kMinute));
}

TEST(TcpOptions, AConnectionStartsWithTheListenersReceiveBufferAndGrowsIt) {
  constexpr int kSmall = 8 << 10;
  Listener listener = *Listener::bind("127.0.0.1:0");
  ASSERT_TRUE(listener.listen());
  const int usual = exchange_first_receive_buffer(listener.fd(), kSmall);
  if (usual == 0) {
    int unchanged = 0;
    socklen_t length = sizeof unchanged;
    ASSERT_EQ(getsockopt(listener.fd(), SOL_SOCKET, SO_RCVBUF, &unchanged, &length), 0);
    ASSERT_GT(unchanged, kSmall);
    GTEST_SKIP() << "this system cannot set SO_BUF_LOCK";
  }
  const SocketAddress address = *numeric_address(listener.address());
  const Descriptor client(::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0));
  ASSERT_EQ(::connect(client.get(), address.get(), address.length), 0);
  bool out_of_descriptors = false;
  Listener::Accepted accepted;
  while (!accepted.socket.is_open()) accepted = listener.accept(out_of_descriptors);
  std::string much(1 << 20, 'x');
  const auto send_and_read = [&](int flags) {
    (void)::send(client.get(), much.data(), much.size(), MSG_DONTWAIT | MSG_NOSIGNAL);
    std::this_thread::sleep_for(std::chrono::milliseconds(10));
    return ::recv(accepted.socket.get(), much.data(), much.size(), flags);
  };
  EXPECT_LE(send_and_read(MSG_PEEK), kSmall);
  for (int i = 0; send_and_read(0) <= usual; ++i) ASSERT_LT(i, 1000);
  EXPECT_EQ(exchange_first_receive_buffer(listener.fd(), usual), kSmall);
}

TEST(AnswerWatch, NoticesAHostThatIsGone) {
  if (base::is_emulated()) GTEST_SKIP() << "an emulator cuts TCP_INFO to four bytes";
  constexpr std::int64_t kLimitNs = 100'000'000;
  Listener listener = *Listener::bind("127.0.0.1:0");
  ASSERT_TRUE(listener.listen());
  const SocketAddress address = *numeric_address(listener.address());
  const Descriptor one(::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0));
  ASSERT_EQ(::connect(one.get(), address.get(), address.length), 0);
  bool out_of_descriptors = false;
  Listener::Accepted other;
  while (!other.socket.is_open()) other = listener.accept(out_of_descriptors);
  base::Clock& clock = base::system_clock();
  AnswerWatch watch;
  const auto look_and_send = [&] {
    const bool is_silent = watch.is_unanswered(one.get(), clock.monotonic_ns(), kLimitNs);
    EXPECT_EQ(::send(one.get(), "x", 1, MSG_NOSIGNAL), 1);
    std::this_thread::sleep_for(std::chrono::milliseconds(10));
    return is_silent;
  };
  const std::int64_t begun_ns = clock.monotonic_ns();
  while (clock.monotonic_ns() - begun_ns < 2 * kLimitNs) ASSERT_FALSE(look_and_send());
  if (!silence(other.socket.get())) GTEST_SKIP() << "only root may filter a TCP socket here";
  const std::int64_t silent_ns = clock.monotonic_ns();
  while (!look_and_send()) ASSERT_LT(clock.monotonic_ns() - silent_ns, 50 * kLimitNs);
}

}  // namespace
}  // namespace etcd::rpc
