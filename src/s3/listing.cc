#include "s3/listing.h"

#include <algorithm>
#include <functional>
#include <iterator>
#include <map>
#include <unordered_set>
#include <utility>

namespace etcd::s3 {

namespace {

constexpr std::size_t kFullPageEntries = 1000;
constexpr std::size_t kMinPageEntries = 20;  // enough to show whether the storage keeps the order

// Notices a listing that does not end.
class ListingGuard {
 public:
  ListingGuard(const ListLimits& limits, base::Clock& clock)
      : limits_(limits), clock_(clock), start_(clock.monotonic_ns()) {}

  // `page` is not the last one. The entries of the earlier pages take `kept_bytes`.
  Status check(const ListPage& page, std::size_t kept_bytes) {
    const bool has_progress =
        !page.entries.empty() &&
        is_new(page_ends_, page.entries.back().key + page.entries.back().version);
    const bool has_new_token = is_new(tokens_, page.next + page.next_version);
    pages_without_progress_ = has_progress ? 0 : pages_without_progress_ + 1;

    if (!has_progress && !has_new_token) return endless("the storage repeats a page");
    if (pages_without_progress_ >= limits_.max_pages_without_progress)
      return endless("the storage sends page after page without new objects");
    if (kept_bytes > limits_.max_bytes) return endless("it has too many objects to keep in memory");
    if (Duration(clock_.monotonic_ns()) - start_ > limits_.timeout)
      return endless("it takes too long");
    return {};
  }

 private:
  static Status endless(const std::string& why) {
    return fail(Errc::kUnsupported, "the listing does not end: " + why);
  }
  static bool is_new(std::unordered_set<std::size_t>& hashes, const std::string& text) {
    return hashes.insert(std::hash<std::string>()(text)).second;
  }

  const ListLimits limits_;
  base::Clock& clock_;
  const Duration start_;
  std::unordered_set<std::size_t> page_ends_;
  std::unordered_set<std::size_t> tokens_;
  std::size_t pages_without_progress_ = 0;
};

// `previous` has no token before the first page.
Client::Request page_request(const ListQuery& query, const ListPage& previous) {
  Client::Request request{.permission = query.as_of_ms ? "s3:ListBucketVersions" : "s3:ListBucket",
                          .query = {{"prefix", query.prefix}}};
  const auto set_if_given = [&](const char* name, const std::string& value) {
    if (!value.empty()) request.query[name] = value;
  };
  if (previous.next.empty() && query.enough < kFullPageEntries)
    request.query["max-keys"] = std::to_string(std::max(query.enough, kMinPageEntries));
  if (query.as_of_ms) {
    request.query["versions"] = "";
    set_if_given("key-marker", previous.next.empty() ? query.start_after : previous.next);
    set_if_given("version-id-marker", previous.next_version);
  } else {
    request.query["list-type"] = "2";
    set_if_given("start-after", query.start_after);
    set_if_given("continuation-token", previous.next);
  }
  return request;
}

// Gathers the objects that a query asks for. It checks the query again, because a storage may
// ignore its parameters.
class ListingCollector {
 public:
  // A delete marker hides the older versions of its key. In an ordered listing, none of them
  // follows a later key.
  enum class Markers : std::uint8_t { kDropWhenPassed, kKeep };

  ListingCollector(const ListQuery& query, Markers markers) : query_(query), markers_(markers) {}

  Status add(std::vector<ListEntry> entries) {
    // Some storages put the delete markers of a page apart from its versions.
    if (query_.as_of_ms) std::ranges::stable_sort(entries, {}, &ListEntry::key);
    for (ListEntry& entry : entries) {
      if (query_.as_of_ms && entry.version.empty())
        return fail(Errc::kUnsupported, "the storage does not list versions, which as-of needs");
      is_ordered_ = is_ordered_ && last_key_ <= entry.key;
      if (is_ordered_ && last_key_ != entry.key) drop_passed_marker();
      last_key_ = entry.key;
      const bool is_too_new = query_.as_of_ms && entry.time_ms > *query_.as_of_ms;
      if (entry.key.starts_with(query_.prefix) && entry.key > query_.start_after && !is_too_new)
        keep_if_newest(std::move(entry));
    }
    return {};
  }

  std::size_t kept_bytes() const { return kept_bytes_; }
  // If so, a deleted object may have come back.
  bool has_dropped_too_early() const { return has_dropped_ && !is_ordered_; }
  bool has_enough() const {
    return is_ordered_ && live_objects_ >= std::max<std::size_t>(query_.enough, 1);
  }

  std::vector<ListEntry> take_objects() {
    std::vector<ListEntry> objects;
    objects.reserve(live_objects_);
    while (!newest_.empty()) {
      auto node = newest_.extract(newest_.begin());
      node.mapped().key = std::move(node.key());
      if (!node.mapped().is_delete_marker) objects.push_back(std::move(node.mapped()));
    }
    return objects;
  }

 private:
  static std::size_t bytes_of(const std::pair<const std::string, ListEntry>& kept) {
    return sizeof kept + kept.first.size() + kept.second.version.size();
  }

  void drop_passed_marker() {
    if (markers_ == Markers::kKeep || newest_.empty()) return;
    const auto last = std::prev(newest_.end());
    if (!last->second.is_delete_marker) return;
    kept_bytes_ -= bytes_of(*last);
    newest_.erase(last);
    has_dropped_ = true;
  }

  // Of two versions with the same time, the storage lists the newer one first.
  void keep_if_newest(ListEntry entry) {
    const auto [kept, is_new] = newest_.try_emplace(std::exchange(entry.key, {}));
    if (!is_new && entry.time_ms <= kept->second.time_ms) return;
    if (!is_new && !kept->second.is_delete_marker) --live_objects_;
    if (!entry.is_delete_marker) ++live_objects_;
    if (!is_new) kept_bytes_ -= bytes_of(*kept);
    kept->second = std::move(entry);
    kept_bytes_ += bytes_of(*kept);
  }

  const ListQuery& query_;
  const Markers markers_;
  std::map<std::string, ListEntry> newest_;  // the entries' own keys are empty
  std::size_t live_objects_ = 0;             // those that are not delete markers
  std::string last_key_;
  std::size_t kept_bytes_ = 0;
  bool is_ordered_ = true;
  bool has_dropped_ = false;
};

// Returns nothing if the listing must be repeated with all delete markers.
Result<std::optional<Listing>> list_pages(Client& client, const ListQuery& query,
                                          ListingGuard guard, ListingCollector collector) {
  ListPage page;
  do {
    TRY_ASSIGN(const auto response, client.send(page_request(query, page)).response);
    TRY_ASSIGN(page, parse_list_page(response.body));
    if (!page.next.empty()) {
      TRY(guard.check(page, collector.kept_bytes()));
      TRY(query.on_page(page));
    }
    TRY(collector.add(std::exchange(page.entries, {})));
    if (collector.has_dropped_too_early()) return std::nullopt;
  } while (!page.next.empty() && !collector.has_enough());
  return Listing{.objects = collector.take_objects(), .is_complete = page.next.empty()};
}

}  // namespace

Result<Listing> list_bucket(Client& client, base::Clock& clock, const ListQuery& query,
                            const ListLimits& limits) {
  using enum ListingCollector::Markers;
  ListLimits own = limits;
  if (query.as_of_ms) own.timeout = Duration::max();
  TRY_ASSIGN(auto listing, list_pages(client, query, {own, clock}, {query, kDropWhenPassed}));
  if (!listing) {
    TRY_ASSIGN(listing, list_pages(client, query, {own, clock}, {query, kKeep}));
  }
  return std::move(*listing);
}

}  // namespace etcd::s3
