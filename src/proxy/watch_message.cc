#include "proxy/watch_message.h"

#include <algorithm>
#include <string>
#include <utility>

#include "base/wire_fields.h"
#include "client/encoding.h"

namespace etcd::proxy {

namespace {

constexpr std::uint32_t kEventsField = 11;
constexpr std::uint32_t kEventKvField = 2;
constexpr std::uint32_t kModRevisionField = 3;

// Returns 0 for a malformed event.
std::int64_t mod_revision_of(std::string_view event) {
  std::string_view kv;
  std::int64_t revision = 0;
  const Status outer = base::read_message("Event", event, [&](const base::WireField& field) {
    if (field.number == kEventKvField) base::set(kv, field);
  });
  const Status inner = base::read_message("KeyValue", kv, [&](const base::WireField& field) {
    if (field.number == kModRevisionField) base::set(revision, field);
  });
  return outer && inner ? revision : 0;
}

// Returns the bytes of the message's events that are in the range.
base::SharedBytes events_in(const WatchMessage& message, RevisionRange range) {
  const auto& events = message.events;
  const auto offset_of = [&](auto event) {
    return event == events.end() ? message.event_bytes.size() : event->offset;
  };
  const auto revision = &WatchMessage::EventPosition::revision;
  const std::size_t begin = offset_of(std::ranges::lower_bound(events, range.first, {}, revision));
  const std::size_t end = offset_of(std::ranges::upper_bound(events, range.last, {}, revision));
  return begin < end ? message.event_bytes.slice(begin, end - begin) : base::SharedBytes();
}

}  // namespace

std::optional<WatchMessage> parse_watch_message(std::string_view bytes) {
  WatchMessage message;
  std::string head;
  std::string events;
  events.reserve(bytes.size());
  const Status read = base::read_message("WatchResponse", bytes, [&](const base::WireField& field) {
    if (field.type == base::WireType::kVarint) {
      base::WireWriter(head).varint(field.number, field.varint);
    } else if (field.type == base::WireType::kBytes) {
      const bool is_event = field.number == kEventsField;
      if (is_event) message.events.push_back({mod_revision_of(field.bytes), events.size()});
      base::WireWriter(is_event ? events : head).bytes(field.number, field.bytes);
    }
  });
  if (!read || !client::decode(head, message.head)) return std::nullopt;
  if (!std::ranges::is_sorted(message.events, {}, &WatchMessage::EventPosition::revision))
    return std::nullopt;
  if (!message.events.empty() && message.events.front().revision <= 0) return std::nullopt;
  message.event_bytes = base::SharedBytes(std::move(events));
  return message;
}

std::vector<base::Rope> encode_events(const EventBatch& batch, std::int64_t watch_id,
                                      RevisionRange range) {
  std::vector<base::Rope> responses;
  for (auto message = batch.begin(); message != batch.end(); ++message) {
    base::SharedBytes events = events_in(*message, range);
    if (events.empty()) continue;
    client::WatchResponse head;
    head.header = message->head.header;
    head.header.revision = std::min(head.header.revision, range.last);
    head.watch_id = watch_id;
    head.fragment = message + 1 != batch.end() && !events_in(*(message + 1), range).empty();
    base::Rope& response = responses.emplace_back();
    response.append(client::encode(head));
    response.append(std::move(events));
  }
  return responses;
}

}  // namespace etcd::proxy
