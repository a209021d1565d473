// DeletionWatch: reports that a key was deleted. If its watch fails, for example because the
// history was compacted during an outage, it reads the key and watches again from there.
//
// Owner: a Claim or a Contender, on the loop's thread; the client must outlive it.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "client/core.h"
#include "client/watch.h"

namespace etcd::client {

class DeletionWatch {
 public:
  // The loop calls `on_deleted`, which may destroy this object, once the key that was created at
  // `create_revision` is gone. If the key is known to have existed at a later revision, `seen_at`
  // saves the server a search of the history.
  DeletionWatch(Client& client, std::string key, std::int64_t create_revision,
                std::function<void()> on_deleted, std::int64_t seen_at = 0);

 private:
  void watch_after(std::int64_t revision);
  void notify();
  void read_soon();
  void read();
  void on_read(std::string_view bytes);

  Client& client_;
  const std::string key_;
  const std::int64_t create_revision_;
  std::function<void()> on_deleted_;
  std::optional<Watch> watch_;
  std::shared_ptr<Exchange> read_;
  rpc::Timer backoff_{[this] { read(); }};
};

}  // namespace etcd::client
