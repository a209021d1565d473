// PrefixFollower: lists a prefix, and watches it from the revision of the list. Whenever the watch
// was interrupted, it lists again.
//
// Owner: an activity, on the loop. Invariant: the last content with all events since is the
// content of the prefix at the last reported revision.
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>
#include <vector>

#include "client/threaded/lister.h"
#include "client/watch.h"

namespace etcd::client::detail {

class PrefixFollower {
 public:
  class Listener {
   public:
    virtual void on_content(Page content) = 0;
    // The events are those of whole revisions. A progress notification has none.
    virtual void on_events(const std::vector<Event>& events, std::int64_t revision) = 0;
    // The first list has failed, or a later failure is lasting. Only this function may destroy
    // the follower.
    virtual void on_failure(const Error& error) = 0;

   protected:
    ~Listener() = default;
  };

  PrefixFollower(Runtime& runtime, std::string_view prefix, Listener& listener);

  void start() { list(); }
  // False during a list, and if the client has reconnected since the last list began. The new
  // connection may lead to a restored cluster, where the same revisions have other content.
  bool is_current() const;
  // These two are those of Watch. They do nothing during a list. If the follower is not current,
  // ask_for_progress() lists again.
  void hold(bool is_held);
  void ask_for_progress();

 private:
  std::uint64_t reconnections() const;
  void list();
  void watch();
  void check_revision();
  void on_error(const Error& error);
  void list_soon();

  Runtime& runtime_;
  const Keys keys_;
  Listener& listener_;
  bool has_listed_ = false;
  bool is_watch_created_ = false;
  std::int64_t revision_ = 0;
  std::uint64_t reconnections_at_list_ = 0;
  Lister lister_{runtime_};
  LoopRequest check_{runtime_};
  std::optional<Watch> watch_;
  rpc::Timer backoff_{[this] { list(); }};
};

}  // namespace etcd::client::detail
