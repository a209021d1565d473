// Linked into each static program, so that it needs nothing of its host.
#include <netdb.h>
#include <nss.h>
#include <openssl/crypto.h>
#include <unwind.h>

#include <string_view>

#include "base/refused_calls.h"

#pragma weak OPENSSL_init_crypto  // not every program contains OpenSSL

namespace {

// Shared libraries of the host would bring the host's libc along, and glibc aborts where that is of
// another release than the one in here.
[[gnu::constructor]] void load_no_libraries() {
  // Name services of /etc/nsswitch.conf other than these two are libraries. Go's resolver asks
  // the same two, in this order, when that file names any other.
  __nss_configure_lookup("hosts", "files dns");
  // openssl.cnf can name providers and engines, which are libraries.
  if (&OPENSSL_init_crypto != nullptr) OPENSSL_init_crypto(OPENSSL_INIT_NO_LOAD_CONFIG, nullptr);
}

bool can_unwind = false;

// Before any thread: a constructor of this priority runs before those without one.
[[gnu::constructor(101)]] void allow_threads() {
  etcd::base::allow_threads();
}

[[gnu::constructor(101)]] void allow_unwinding() {
  can_unwind = true;
}

}  // namespace

// Replaces glibc's function for OpenSSL and all other callers.
extern "C" int getentropy(void* bytes, std::size_t size) {
  return etcd::base::get_entropy(bytes, size);
}

// The linker sends calls of these functions here (--wrap).
// NOLINTBEGIN(bugprone-reserved-identifier): the names are the linker's.
extern "C" int glibc_getaddrinfo(const char*, const char*, const addrinfo*, addrinfo**);

// localhost has an address also where there is no /etc/hosts, as in an image with nothing but the
// program.
extern "C" int __wrap_getaddrinfo(const char* host, const char* port, const addrinfo* hints,
                                  addrinfo** found) {
  const int error = glibc_getaddrinfo(host, port, hints, found);
  if (error == 0 || host == nullptr || std::string_view(host) != "localhost") return error;
  return glibc_getaddrinfo("127.0.0.1", port, hints, found);
}

// jemalloc's profiler unwinds during the first malloc(). A static glibc cannot find the program's
// tables at that time, and libgcc would abort.
extern "C" _Unwind_Reason_Code __real__Unwind_Backtrace(_Unwind_Trace_Fn, void*);
extern "C" _Unwind_Reason_Code __wrap__Unwind_Backtrace(_Unwind_Trace_Fn visit, void* argument) {
  return can_unwind ? __real__Unwind_Backtrace(visit, argument) : _URC_END_OF_STACK;
}

// OpenSSL contains calls of these two, but has no need of them here.
extern "C" void* __wrap_dlopen(const char*, int) {
  return nullptr;
}
extern "C" hostent* __wrap_gethostbyname(const char*) {
  return nullptr;
}
// NOLINTEND(bugprone-reserved-identifier)
