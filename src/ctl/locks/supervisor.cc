#include "ctl/locks/supervisor.h"

#include <poll.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cerrno>
#include <csignal>
#include <cstdio>
#include <optional>
#include <thread>
#include <utility>

#include "base/go_text.h"
#include "cli/output.h"
#include "ctl/locks/descendants.h"
#include "rpc/loop.h"

namespace etcd::ctl {

namespace {

using client::LeaseClock;

// etcdctl sends each Supervision to the supervisor, which sends this message before it exits.
struct SupervisorReport {
  Termination termination = Termination::kNone;
  int wait_status = 0;
  char start_error[4096] = {};  // empty if the program was started
};

// Lives in the child process.
class Supervisor {
 public:
  Supervisor(int socket, pid_t program) : socket_(socket), program_(program) {}

  SupervisorReport run(Deadline deadline) {
    for (;;) {
      reap();
      if (wait_status_) return {.wait_status = *wait_status_};
      const bool has_parent = receive(deadline);
      if (has_parent && LeaseClock::now() < deadline) {
        wait_for_event();
        continue;
      }
      const Termination termination = terminate();
      if (!has_parent) cli::note("Error: etcdctl has exited, " + consequence_of(termination));
      return {.termination = termination};
    }
  }

 private:
  // Returns true once no child is left.
  bool reap() {
    for (;;) {
      int status = 0;
      const pid_t child = ::waitpid(-1, &status, WNOHANG);
      if (child <= 0) return child < 0;
      if (child == program_) wait_status_ = status;
    }
  }

  // Takes the newest deadline, and forwards a signal. Returns false if etcdctl has exited.
  bool receive(Deadline& deadline) {
    ssize_t got = 0;
    for (Supervision next; (got = ::recv(socket_, &next, sizeof next, MSG_DONTWAIT)) > 0;) {
      deadline = next.deadline;
      if (next.signal != std::exchange(forwarded_, next.signal))
        (void)::kill(program_, next.signal);
    }
    return got < 0 && errno == EAGAIN;
  }

  // Waits for a message or SIGCHLD, but only briefly: timeouts do not count a suspension.
  void wait_for_event() const {
    constexpr timespec kMaxWait{.tv_sec = 0, .tv_nsec = 50'000'000};
    sigset_t blocked;
    sigfillset(&blocked);
    sigdelset(&blocked, SIGCHLD);
    pollfd socket{.fd = socket_, .events = POLLIN, .revents = 0};
    (void)::ppoll(&socket, 1, &kMaxWait, &blocked);
  }

  Termination terminate() {
    // A stopped process handles SIGTERM only once it continues.
    signal_all({SIGTERM, SIGCONT});
    if (wait_for_all([] {})) return Termination::kBySigterm;
    // Repeatedly, because a process can fork between the listing and the signal.
    if (wait_for_all([this] { signal_all({SIGKILL}); })) return Termination::kBySigkill;
    return Termination::kFailed;
  }

  void signal_all(std::initializer_list<int> signals) const {
    std::vector<pid_t> processes = list_descendants();
    if (processes.empty() && !wait_status_) processes.push_back(program_);
    for (const pid_t process : processes) {
      for (const int signal : signals) (void)::kill(process, signal);
    }
  }

  // Returns false if a child is left after the grace period.
  bool wait_for_all(const std::function<void()>& each_round) {
    const Deadline end = LeaseClock::now() + kGracePeriod;
    while (!reap()) {
      if (LeaseClock::now() >= end) return false;
      each_round();
      std::this_thread::sleep_for(std::chrono::milliseconds(10));
    }
    return true;
  }

  const int socket_;
  const pid_t program_;
  int forwarded_ = 0;
  std::optional<int> wait_status_;  // This is set once the program has exited.
};

// Copies of etcdctl's sockets would keep connections open that etcdctl has closed.
void close_inherited_files(int except) {
  constexpr int kMaxOpenFiles = 1024;
  for (int fd = STDERR_FILENO + 1; fd < kMaxOpenFiles; ++fd) {
    if (fd != except) ::close(fd);
  }
}

[[noreturn]] void supervise(int socket, const std::vector<std::string>& words,
                            const std::vector<Variable>& variables, Deadline deadline) {
  // Signals from the terminal, and `killall etcdctl`, are not meant for the supervisor.
  sigset_t all;
  sigfillset(&all);
  ::sigprocmask(SIG_BLOCK, &all, nullptr);
  (void)::prctl(PR_SET_NAME, "lock-supervisor");
  (void)::prctl(PR_SET_CHILD_SUBREAPER, 1);
  SupervisorReport report;
  if (const auto program = start_program(words, variables)) {
    (void)::signal(SIGCHLD, [](int) {});  // interrupts ppoll()
    close_inherited_files(socket);
    report = Supervisor(socket, *program).run(deadline);
  } else {
    program.error().detail.copy(report.start_error, sizeof report.start_error - 1);
  }
  (void)::send(socket, &report, sizeof report, MSG_NOSIGNAL);
  ::_exit(0);
}

// Sends each change until the supervisor has reported or died.
void send_changes(client::EventLoop& loop, int socket,
                  const std::function<Supervision()>& supervision) {
  bool has_ended = false;
  std::optional<Supervision> sent;
  const auto send_and_check = [&] {
    const Supervision next = supervision();
    if (next != sent && ::send(socket, &next, sizeof next, MSG_DONTWAIT | MSG_NOSIGNAL) > 0)
      sent = next;
    return has_ended;
  };
  loop.inner().watch(socket, EPOLLIN, [&](std::uint32_t) { has_ended = true; });
  while (!loop.run_until(send_and_check)) {
  }
  loop.inner().unwatch(socket);
}

Result<SupervisedExit> receive_report(int socket) {
  SupervisorReport report;
  ssize_t got = ::recv(socket, &report, sizeof report, 0);
  // The first call fails if the supervisor has exited without reading the last deadline.
  if (got < 0) got = ::recv(socket, &report, sizeof report, 0);
  if (got != sizeof report)
    return fail(Errc::kIo, "the command's supervisor was killed; the command may still be running");
  if (report.start_error[0] != '\0') return fail(Errc::kNotExist, report.start_error);
  return SupervisedExit{report.termination, exit_of(report.wait_status)};
}

}  // namespace

std::string consequence_of(Termination termination) {
  if (termination == Termination::kFailed) return "but the command could not be killed";
  return termination == Termination::kBySigkill ? "so the command was killed"
                                                : "so the command was terminated";
}

Result<SupervisedExit> run_supervised(client::EventLoop& loop,
                                      const std::vector<std::string>& words,
                                      const std::vector<Variable>& variables,
                                      const std::function<Supervision()>& supervision) {
  int sockets[2];
  if (::socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, sockets) != 0)
    return fail(Errc::kIo, "socketpair: " + base::error_text(errno));
  std::fflush(stdout);
  const pid_t supervisor = ::fork();
  if (supervisor == 0) {
    ::close(sockets[0]);
    supervise(sockets[1], words, variables, supervision().deadline);
  }
  const int fork_error = errno;
  ::close(sockets[1]);
  if (supervisor < 0) {
    ::close(sockets[0]);
    return fail(Errc::kIo, "fork/exec " + words[0] + ": " + base::error_text(fork_error));
  }
  send_changes(loop, sockets[0], supervision);
  auto exit = receive_report(sockets[0]);
  ::close(sockets[0]);
  (void)::waitpid(supervisor, nullptr, 0);
  return exit;
}

}  // namespace etcd::ctl
