// RangeReader: reads a range in parts of the same revision, so that memory does not grow with the
// range.
//
// The first part is an ordinary Range request, which is enough for most ranges. The rest is read
// with RangeStream, or page by page from servers that lack it. Ranges that the server sorts or
// filters are read as a whole.
#pragma once

#include <functional>
#include <string>
#include <string_view>

#include "client/client.h"

namespace etcd::client {

// The request for all keys that begin with `prefix`, which may be empty.
RangeRequest range_of_prefix(std::string_view prefix, std::int64_t revision = 0);

class RangeReader {
 public:
  // A first part of so many keys takes little memory, even if the values are as large as can be.
  static constexpr std::int64_t kFewKeys = 8;

  // The functions may not wait for a request. That is possible in a pause.
  struct Options {
    // Called once, before the keys. The response's `count` is that of the whole range.
    std::function<void(const RangeResponse&)> on_first = {};
    std::function<void(const KeyValue&)> on_key;
    // Asked after each part. A pause cancels the stream, so it should be rare.
    std::function<bool()> wants_pause = {};
    bool pauses_after_each_page = false;  // No stream is used then.
    std::int64_t first_keys = 256;
    CallOptions stream = {};
  };
  RangeReader(Client& client, RangeRequest request, Options options)
      : client_(client), request_(std::move(request)), options_(std::move(options)) {}

  // Reads up to the end or the next pause. Call it again until is_done().
  Result<void> read();
  bool is_done() const { return is_done_; }
  // Whether the request's limit has cut the range.
  bool has_more() const { return has_more_; }

 private:
  bool can_be_parted() const;
  void take(const RangeResponse& response);
  void go_on_behind(std::int64_t keys);
  bool pauses() const;
  Result<void> read_first();
  Result<void> read_stream();
  Result<void> read_page();

  Client& client_;
  RangeRequest request_;
  const Options options_;
  std::string last_key_;
  std::int64_t taken_ = 0;
  std::int64_t page_size_ = options_.first_keys;
  bool has_begun_ = false;
  bool uses_pages_ = options_.pauses_after_each_page;
  bool is_done_ = false;
  bool has_more_ = false;
};

// Calls `take` with each key of the range, with few values in memory.
Result<void> read_range(Client& client, RangeRequest request,
                        std::function<void(const KeyValue&)> take);

}  // namespace etcd::client
