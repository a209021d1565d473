// Listings of a bucket, page by page.
//
// A listing may have any number of pages. It fails only if it runs in a circle, brings no new names
// for long, or exceeds its limits of memory or time. If the storage is seen to list names out of
// order, the listing does not stop early. A listing of versions has no limit of time, because S3
// cannot filter versions by their time, and months of them take hours.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <limits>
#include <optional>
#include <string>
#include <vector>

#include "base/clock.h"
#include "base/result.h"
#include "s3/client.h"
#include "s3/responses.h"

namespace etcd::s3 {

struct ListLimits {
  // S3 sends empty pages while it skips delete markers.
  std::size_t max_pages_without_progress = 10'000;
  std::size_t max_bytes = std::size_t{2} << 30;  // This limits the entries that are kept.
  Duration timeout = std::chrono::hours(1);
};

struct ListQuery {
  std::string prefix = {};
  std::string start_after = {};                                  // It is a key, or empty.
  std::size_t enough = std::numeric_limits<std::size_t>::max();  // So many objects suffice.
  // Lists the versions that were current at this time, in place of the present objects.
  std::optional<std::int64_t> as_of_ms = {};
  // It gets each page but the last. An error cancels the listing.
  std::function<Status(const ListPage&)> on_page = [](const ListPage&) { return Status(); };
};

struct Listing {
  std::vector<ListEntry> objects = {};  // They are sorted by key, and each key comes once.
  bool is_complete = true;              // If it is false, more objects may follow the last one.
};

// Errors: those of Client::send(); kCorrupt; kUnsupported if the listing does not end.
Result<Listing> list_bucket(Client& client, base::Clock& clock, const ListQuery& query,
                            const ListLimits& limits);

}  // namespace etcd::s3
