#include "client/threaded/lister.h"

#include <algorithm>
#include <iterator>
#include <utility>

namespace etcd::client::detail {

RangeRequest request_for(const Page::Cursor& cursor) {
  RangeRequest request = op::get(cursor.keys);
  request.limit = cursor.options.page_size;
  request.revision = cursor.options.revision;
  request.keys_only = cursor.options.keys_only;
  return request;
}

Result<Page> page_of(const Page::Cursor& cursor, RangeResponse&& response) {
  // The header has the newest revision, also if the request was for an older one.
  ListOptions options = cursor.options;
  if (options.revision <= 0) options.revision = response.header.revision;
  Page page{.kvs = std::move(response.kvs), .revision = options.revision};
  if (!response.more) return page;
  if (page.kvs.empty() || page.kvs.back().key < cursor.keys.key())
    return tl::unexpected(errors::malformed());
  page.next = {Keys::range(page.kvs.back().key + '\0', cursor.keys.range_end()), options};
  return page;
}

std::optional<KeyValue> first_of(RangeResponse&& response) {
  if (response.kvs.empty()) return std::nullopt;
  return std::move(response.kvs.front());
}

void Lister::start(const Page::Cursor& first, Retry retry, Handler handler) {
  retry_ = retry;
  handler_ = std::move(handler);
  kvs_.clear();
  read(first);
}

void Lister::read(const Page::Cursor& cursor) {
  request_.send(request_for(cursor), retry_, [this, cursor](Result<RangeResponse> response) {
    if (!response) return on_page(tl::unexpected(std::move(response.error())));
    on_page(page_of(cursor, std::move(*response)));
  });
}

void Lister::on_page(Result<Page> page) {
  if (page) {
    std::ranges::move(page->kvs, std::back_inserter(kvs_));
    if (page->next) return read(*page->next);
    page->kvs = std::exchange(kvs_, {});
  }
  Handler handler = std::move(handler_);
  handler(std::move(page));
}

}  // namespace etcd::client::detail
