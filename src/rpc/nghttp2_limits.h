// Lifts two limits that newer versions of nghttp2 put on a connection, because sound peers exceed
// them:
// - Since 1.71, a read fails if 5,000 frames are queued. Calls that wait for a stream count.
// - Since 1.67, the connection is closed after too many "glitches". In 1.67 and 1.68, these include
//   the DATA frames that are in flight when a call is canceled.
#pragma once

#include <nghttp2/nghttp2.h>

#include <cstddef>
#include <cstdint>

// The shared library may be newer than its header was at build time. So these are weak symbols,
// which are null if the library lacks them.
extern "C" {
[[gnu::weak]] void nghttp2_option_set_max_outbound_queue_size(nghttp2_option*, std::size_t);
[[gnu::weak]] void nghttp2_option_set_glitch_rate_limit(nghttp2_option*, std::uint64_t,
                                                        std::uint64_t);
}

namespace etcd::rpc {

inline void lift_nghttp2_limits(nghttp2_option* option) {
  if (nghttp2_option_set_max_outbound_queue_size != nullptr)
    nghttp2_option_set_max_outbound_queue_size(option, SIZE_MAX);
  if (nghttp2_option_set_glitch_rate_limit != nullptr)
    nghttp2_option_set_glitch_rate_limit(option, UINT32_MAX, UINT32_MAX);
}

}  // namespace etcd::rpc
