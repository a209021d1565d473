// ReadPermit: decides whether an open stream may still read its keys. ReadPermits: has all streams
// checked when users or roles change, so that quiet streams end, too.
//
// A stream shows its token when it starts to read. From then on only the user's permissions count,
// so a token may expire and a password may change.
//
// Invariant: a stream that asks holds() after it has read an event sends no event that was written
// after it lost the permission. auth/view_cell.h explains why.
// Owner of a ReadPermit: its stream, on the call's loop. Owner of ReadPermits: the Api.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "api/auth/callers.h"
#include "api/context.h"
#include "auth/view_cell.h"
#include "node/view_signals.h"

namespace etcd::api {

class ReadPermit;

class ReadPermits {
 public:
  // Both must outlive it. Call it before the loops run.
  ReadPermits(Context& context, Callers& callers);
  ~ReadPermits();
  ReadPermits(const ReadPermits&) = delete;
  ReadPermits& operator=(const ReadPermits&) = delete;

 private:
  friend class ReadPermit;
  // The permits of one loop. They share the set, because a job that never ran may keep a stream
  // until after the Api is destroyed.
  using OfLoop = std::shared_ptr<std::set<ReadPermit*>>;

  void on_published();

  Context& context_;
  Callers& callers_;
  const auth::ViewCell& views_;
  std::map<Lane*, OfLoop> by_lane_;
  std::uint64_t announced_count_ = 0;  // Only the apply thread uses it.
  node::ViewSignal signal_{[this] { on_published(); }};
};

class ReadPermit {
 public:
  struct Stream {
    const rpc::CallInfo& call;
    // Returns the keys that the stream reads at present.
    std::function<std::vector<auth::Access>()> reads;
    // Ends the stream, and may destroy it. It is not called once holds() has returned false.
    std::function<void()> on_lost;
  };

  ReadPermit(ReadPermits& all, Stream stream);
  ~ReadPermit();
  ReadPermit(const ReadPermit&) = delete;
  ReadPermit& operator=(const ReadPermit&) = delete;

  // Remembers the call's user. Call it when the call has passed a check of its permissions.
  void note_user();
  // Costs one atomic load unless users or roles have changed. Once it is false, it stays false.
  bool holds() { return views_.count() == checked_count_ || check_again(); }

 private:
  friend class ReadPermits;
  struct User {
    std::string name;
    std::string password_hash;
    std::uint64_t revision = 0;  // The revision of the users and roles at the last check.
  };

  bool check_again();
  bool is_permitted_by(const auth::View& users);

  const auth::ViewCell& views_;
  std::uint64_t checked_count_ = 0;  // No ViewCell has the count 0.
  ReadPermits& all_;
  const ReadPermits::OfLoop of_loop_;
  const Stream stream_;
  std::optional<User> user_;
  bool is_lost_ = false;
};

}  // namespace etcd::api
