// Lister: reads a range page by page at one revision.
//
// Owner: an activity, on the loop. The handler may destroy the activity.
#pragma once

#include <optional>

#include "client/shared_client.h"
#include "client/threaded/loop_request.h"

namespace etcd::client::detail {

RangeRequest request_for(const Page::Cursor& cursor);
Result<Page> page_of(const Page::Cursor& cursor, RangeResponse&& response);
std::optional<KeyValue> first_of(RangeResponse&& response);

class Lister {
 public:
  using Handler = base::UniqueFunction<void(Result<Page>)>;

  explicit Lister(Runtime& runtime) : request_(runtime) {}

  // `handler` gets all keys as one page.
  void start(const Page::Cursor& first, Retry retry, Handler handler);

 private:
  void read(const Page::Cursor& cursor);
  void on_page(Result<Page> page);

  Retry retry_ = Retry::kIfSafe;
  Handler handler_;
  std::vector<KeyValue> kvs_;
  LoopRequest request_;
};

}  // namespace etcd::client::detail
