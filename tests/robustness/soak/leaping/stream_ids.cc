// Lets each outgoing HTTP/2 connection begin shortly before its last stream id. A real connection
// gets there after 12 days at 1,000 calls a second.
#include <nghttp2/nghttp2.h>

#include <cstdint>
#include <cstdio>

namespace {

constexpr std::int32_t kCallsPerConnection = 50;

}  // namespace

// NOLINTBEGIN(bugprone-reserved-identifier): the linker prescribes these names.
extern "C" {

decltype(nghttp2_session_client_new2) __real_nghttp2_session_client_new2;
decltype(nghttp2_session_del) __real_nghttp2_session_del;

int __wrap_nghttp2_session_client_new2(nghttp2_session** session,
                                       const nghttp2_session_callbacks* callbacks, void* user,
                                       const nghttp2_option* option) {
  const int error = __real_nghttp2_session_client_new2(session, callbacks, user, option);
  if (error != 0) return error;
  return nghttp2_session_set_next_stream_id(*session, INT32_MAX - 2 * (kCallsPerConnection - 1));
}

// The soak counts these lines.
void __wrap_nghttp2_session_del(nghttp2_session* session) {
  if (session != nullptr && nghttp2_session_get_next_stream_id(session) > INT32_MAX)
    std::fputs("a connection has used its last stream id\n", stderr);
  __real_nghttp2_session_del(session);
}

}  // extern "C"
// NOLINTEND(bugprone-reserved-identifier)
