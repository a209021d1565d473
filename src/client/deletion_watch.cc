#include "client/deletion_watch.h"

#include <algorithm>
#include <chrono>
#include <utility>

namespace etcd::client {

namespace {

constexpr std::chrono::nanoseconds kReadBackoff = std::chrono::milliseconds(250);

}  // namespace

DeletionWatch::DeletionWatch(Client& client, std::string key, std::int64_t create_revision,
                             std::function<void()> on_deleted, std::int64_t seen_at)
    : client_(client),
      key_(std::move(key)),
      create_revision_(create_revision),
      on_deleted_(std::move(on_deleted)) {
  watch_after(std::max(create_revision, seen_at));
}

void DeletionWatch::watch_after(std::int64_t revision) {
  WatchCreateRequest request;
  request.key = key_;
  request.start_revision = revision + 1;
  const auto on_response = [this](const WatchResponse& response) {
    const auto deletion = std::ranges::find(response.events, EventType::kDelete, &Event::type);
    if (deletion != response.events.end()) notify();
  };
  const auto on_end = [this](const Error&, const WatchResponse&) { read_soon(); };
  watch_.emplace(client_, std::move(request), Watch::Events{on_response, on_end});
}

void DeletionWatch::notify() {
  watch_.reset();
  if (const auto on_deleted = std::exchange(on_deleted_, {})) on_deleted();
}

void DeletionWatch::read_soon() {
  rpc::Loop& loop = client_.core().loop();
  loop.timers().start(backoff_, loop.clock().monotonic_ns() + kReadBackoff.count());
}

void DeletionWatch::read() {
  RangeRequest request;
  request.key = key_;
  const auto on_message = [this](const base::SharedBytes& bytes) { on_read(bytes.view()); };
  const auto on_end = [this](const std::optional<Error>& error) {
    if (error) read_soon();
  };
  read_ = client_.core().start({.method = RangeRequest::kMethod, .message = encode(request)},
                               {on_message, on_end});
}

void DeletionWatch::on_read(std::string_view bytes) {
  RangeResponse response;
  if (!decode(bytes, response)) return read_soon();
  if (response.kvs.empty() || response.kvs[0].create_revision != create_revision_) return notify();
  watch_after(response.header.revision);
}

}  // namespace etcd::client
