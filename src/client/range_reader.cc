#include "client/range_reader.h"

#include <algorithm>
#include <utility>

namespace etcd::client {

namespace {

constexpr std::size_t kPageBytes = 4 * 1024 * 1024;
constexpr std::int64_t kMaxPageKeys = 20'000;

// The number of keys for the next page, if they are as large as those of this one.
std::int64_t page_size_after(const RangeResponse& page) {
  std::size_t bytes = 1;
  for (const KeyValue& kv : page.kvs) bytes += kv.key.size() + kv.value.size();
  const std::size_t keys = page.kvs.size() * kPageBytes / bytes;
  return std::clamp<std::int64_t>(static_cast<std::int64_t>(keys), 1, kMaxPageKeys);
}

}  // namespace

RangeRequest range_of_prefix(std::string_view prefix, std::int64_t revision) {
  return {.key = prefix.empty() ? std::string(1, '\0') : std::string(prefix),
          .range_end = end_of_prefix(prefix),
          .revision = revision};
}

bool RangeReader::can_be_parted() const {
  const RangeRequest& r = request_;
  const bool is_filtered = (r.min_mod_revision | r.max_mod_revision | r.min_create_revision |
                            r.max_create_revision) != 0;
  // Without an order, servers still sort by any other target than the key.
  const bool is_sorted = r.sort_order != SortOrder::kNone || r.sort_target != SortTarget::kKey;
  return !r.range_end.empty() && !r.count_only && !is_filtered && !is_sorted &&
         (r.limit == 0 || r.limit > options_.first_keys);
}

Result<void> RangeReader::read() {
  while (!is_done_) {
    const Result<void> read = !has_begun_   ? read_first()
                              : uses_pages_ ? read_page()
                                            : read_stream();
    if (!read || pauses()) return read;
  }
  return {};
}

bool RangeReader::pauses() const {
  return options_.pauses_after_each_page || (options_.wants_pause && options_.wants_pause());
}

Result<void> RangeReader::read_first() {
  RangeRequest first = request_;
  const bool is_parted = can_be_parted();
  if (is_parted) first.limit = options_.first_keys;
  const auto response = client_.call(first);
  if (!response) return tl::unexpected(response.error());
  has_begun_ = true;
  if (options_.on_first) options_.on_first(*response);
  take(*response);
  is_done_ = !is_parted || !has_more_;
  if (request_.revision == 0) request_.revision = response->header.revision;
  go_on_behind(taken_);
  return {};
}

void RangeReader::take(const RangeResponse& response) {
  for (const KeyValue& kv : response.kvs) options_.on_key(kv);
  taken_ += static_cast<std::int64_t>(response.kvs.size());
  if (!response.kvs.empty()) last_key_ = response.kvs.back().key;
  has_more_ = response.more;
}

// Makes the next part start after the last key. `keys` came since it was made so the last time.
void RangeReader::go_on_behind(std::int64_t keys) {
  request_.key = last_key_ + '\0';
  if (request_.limit > 0) request_.limit -= keys;
}

// A server that ends breaks the stream. Then another one, or the same one later, has what is left.
Result<void> RangeReader::read_stream() {
  RangeStreamRequest request;
  static_cast<RangeRequest&>(request) = request_;
  const std::int64_t before = taken_;
  const auto has_left = [&] { return taken_ > before && taken_ - before != request_.limit; };
  bool is_paused = false;
  const auto take_part = [&](RangeStreamResponse&& response) {
    take(response.range_response);
    is_paused = has_left() && pauses();
    return !is_paused;
  };
  const auto read = client_.read<RangeStreamRequest>(request, take_part, options_.stream);
  if (!read && taken_ == before && read.error().code == Code::kUnimplemented) {
    uses_pages_ = true;
    return {};
  }
  if (!read && !(has_left() && read.error().code == Code::kUnavailable)) return read;
  is_done_ = read && !is_paused;
  go_on_behind(taken_ - before);
  return {};
}

Result<void> RangeReader::read_page() {
  RangeRequest page = request_;
  page.limit = request_.limit > 0 ? std::min(page_size_, request_.limit) : page_size_;
  const auto response = client_.call(page);
  if (!response) return tl::unexpected(response.error());
  take(*response);
  const auto got = static_cast<std::int64_t>(response->kvs.size());
  is_done_ = !has_more_ || got == request_.limit || got == 0;
  go_on_behind(got);
  page_size_ = page_size_after(*response);
  return {};
}

Result<void> read_range(Client& client, RangeRequest request,
                        std::function<void(const KeyValue&)> take) {
  const RangeReader::Options options{.on_key = std::move(take),
                                     .first_keys = RangeReader::kFewKeys};
  return RangeReader(client, std::move(request), options).read();
}

}  // namespace etcd::client
