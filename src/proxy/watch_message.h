// WatchMessage: a member's WatchResponse whose events stay encoded, so that all watchers can share
// their bytes. EventBatch: the messages of one response, which may come in fragments.
//
// Pure. The events of a batch are ordered by revision.
#pragma once

#include <cstddef>
#include <cstdint>
#include <limits>
#include <optional>
#include <string_view>
#include <vector>

#include "base/bytes.h"
#include "client/messages.h"

namespace etcd::proxy {

inline constexpr client::Method kWatchMethod{"/etcdserverpb.Watch/Watch", true};
// A response with this id is for the whole stream, or refuses a watch.
inline constexpr std::int64_t kNoWatchId = -1;

struct WatchMessage {
  struct EventPosition {
    std::int64_t revision;
    std::size_t offset;  // The event starts here in `event_bytes`.
  };

  client::WatchResponse head;  // It has all fields but the events.
  base::SharedBytes event_bytes;
  std::vector<EventPosition> events;
};

// Returns nothing if the bytes are malformed, or if the events are out of order.
std::optional<WatchMessage> parse_watch_message(std::string_view bytes);

// Each message of a batch has at least one event.
using EventBatch = std::vector<WatchMessage>;

struct RevisionRange {
  std::int64_t first = 0;
  std::int64_t last = std::numeric_limits<std::int64_t>::max();
};

// Encodes the batch's events in `range` for one watch, in the member's fragments. The result is
// empty if there are none. No header claims a revision after the range.
std::vector<base::Rope> encode_events(const EventBatch& batch, std::int64_t watch_id,
                                      RevisionRange range);

}  // namespace etcd::proxy
