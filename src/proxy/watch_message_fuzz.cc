// A watch response is rejected, or its events survive being encoded for a watcher.
#include <cstddef>
#include <cstdint>
#include <string_view>

#include "base/check.h"
#include "proxy/watch_message.h"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace etcd::proxy;
  const auto message = parse_watch_message({reinterpret_cast<const char*>(data), size});
  if (!message || message->events.empty()) return 0;
  const auto again = parse_watch_message(encode_events({*message}, 1, {}).at(0).flatten());
  CHECK(again.has_value() && again->event_bytes == message->event_bytes);
  return 0;
}
