#include "base/refused_calls.h"

#include <fcntl.h>
#include <linux/filter.h>
#include <linux/seccomp.h>
#include <sys/prctl.h>
#include <sys/random.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cerrno>
#include <cstddef>

namespace etcd::base {

bool filter_call(int number, unsigned action) {
  const auto wanted = static_cast<unsigned>(number);
  sock_filter steps[] = {
      BPF_STMT(BPF_LD | BPF_W | BPF_ABS, offsetof(seccomp_data, nr)),
      BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, wanted, 0, 1),
      BPF_STMT(BPF_RET | BPF_K, action),
      BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_ALLOW),
  };
  const sock_fprog program{.len = sizeof steps / sizeof steps[0], .filter = steps};
  return ::prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0) == 0 &&
         ::prctl(PR_SET_SECCOMP, SECCOMP_MODE_FILTER, &program) == 0;
}

// Of two filters that answer with an error the newer one counts.
bool answer_call(int number, int error) {
  return filter_call(number, SECCOMP_RET_ERRNO | (static_cast<unsigned>(error) & SECCOMP_RET_DATA));
}

bool passes_filter(bool (*call)()) {
  if (::prctl(PR_GET_SECCOMP) <= 0) return true;
  const pid_t child = ::fork();
  if (child == 0) {
    (void)::prctl(PR_SET_DUMPABLE, 0);  // a core file would look like a crash
    ::_exit(call() ? 0 : 1);
  }
  if (child < 0) return false;
  int status = 0;
  while (::waitpid(child, &status, 0) < 0) {
    if (errno != EINTR) return false;  // as where the parent ignores SIGCHLD
  }
  return status == 0;
}

void allow_threads() {
  // Without arguments the call starts nothing: it fails with EINVAL where there is one.
  if (::syscall(SYS_clone3, nullptr, 0) < 0 && errno == EPERM) {
    (void)answer_call(SYS_clone3, ENOSYS);
  }
}

namespace {

int read_random_device(char* to, std::size_t size) {
  const int device = ::open("/dev/urandom", O_RDONLY | O_CLOEXEC);
  while (device >= 0 && size > 0) {
    const ssize_t got = ::read(device, to, size);
    if (got < 0 && errno == EINTR) continue;
    if (got <= 0) break;
    to += got;
    size -= static_cast<std::size_t>(got);
  }
  if (device >= 0) ::close(device);
  return size == 0 ? 0 : -1;
}

}  // namespace

int get_entropy(void* bytes, std::size_t size) {
  auto* to = static_cast<char*>(bytes);
  while (size > 0) {
    const ssize_t got = ::getrandom(to, size, 0);
    if (got < 0 && errno == EINTR) continue;
    if (got < 0) return read_random_device(to, size);
    to += got;
    size -= static_cast<std::size_t>(got);
  }
  return 0;
}

}  // namespace etcd::base
