// System calls that a sandbox refuses although an older one would do.
//
// Container runtimes from before 2021 answer calls that they do not know with EPERM instead of
// ENOSYS. glibc then takes clone3 for forbidden, not for missing, and starts no thread. Go's
// programs make only calls that these runtimes know.
//
// systemd ends a process for a call that its unit forbids (SystemCallFilter=) if the unit names no
// error for it. Go's programs do not change their priority, so `~@resources` is safe for them.
//
// Other sandboxes refuse getrandom, and OpenSSL then makes no keys and no connections.
#pragma once

#include <cstddef>

namespace etcd::base {

// From now on the kernel does `action` (SECCOMP_RET_...) at the system call `number`, unless an
// earlier filter asks for a harsher one. False if the system lets the process have no filter. Only
// for a process of one thread; it can't be undone, and no program started from here gains
// privileges (no_new_privs).
bool filter_call(int number, unsigned action);

// The same, and the call fails with `error`, whatever error an earlier filter answers.
bool answer_call(int number, int error);

// False if a filter ends the process at `call` or makes it return false, or if that cannot be found
// out. Under a filter, a child process tries the call, so `call` must be async-signal-safe.
bool passes_filter(bool (*call)());

// Lets glibc start threads as on an older kernel, where they would be refused. Call before the
// first thread.
void allow_threads();

// Like getentropy(), but reads /dev/urandom if getrandom is refused. Our programs use it in place
// of glibc's function (cmake/static_program.cc); programs that link the client library do not.
int get_entropy(void* bytes, std::size_t size);

}  // namespace etcd::base
