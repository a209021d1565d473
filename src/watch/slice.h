// Slice: a bounded piece of the log of changes, matched against the watched ranges; and its events.
//
// Owner: one hub, which uses it again and again: what it has allotted it keeps. Everything that it returns is valid
// until the next read() or clear(), and as long as the view.
#pragma once

#include <array>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/ids.h"
#include "mvcc/changes.h"
#include "mvcc/index_search.h"
#include "mvcc/key_value.h"
#include "mvcc/read_view.h"
#include "watch/payload.h"
#include "watch/watched_ranges.h"

namespace etcd::watch {

// Which watchers of a range a slice is for.
enum class Audience : std::uint8_t { kSynced, kBehind };

inline const RangeMembers& members_of(const WatchedRange& range, Audience audience) {
  return audience == Audience::kSynced ? range.synced : range.behind;
}

// A slice ends before the first revision at which one of these is reached: it has at least one revision, and never a
// part of one.
struct SliceLimits {
  std::size_t changes = 512;         // looked at, some 0.1 to 0.5 us each
  std::size_t deliveries = 2048;     // some 0.1 us each
  // Of what was matched, with the previous values that watchers want. Together with one more
  // revision a response then stays below 4 MiB, the most that many clients take.
  std::size_t bytes = 512 * 1024;
};

class Slice {
 public:
  // Reads changes with from <= revision <= to. Returns the first revision that was not read. `from`
  // >= view.complete_from(). If the revision `from` cannot be read, the slice has no events, see
  // unreadable().
  Revision read(const mvcc::ReadView& view, Revision from, Revision to, WatchedRanges& ranges, Audience audience,
                const SliceLimits& limits);
  // The same for one watcher, from a list of its range's changes. Returns how many it has read.
  std::size_t read(const mvcc::ReadView& view, std::span<const mvcc::IndexedChange> changes,
                   const Watcher& watcher, const SliceLimits& limits);
  // These count all slices so far: the changes that they have read, and the bytes that matched.
  std::uint64_t changes_read() const { return changes_read_; }
  std::uint64_t bytes_read() const { return bytes_read_; }

  // Returns why the first revision could not be read, if the db is damaged there.
  const std::optional<Error>& unreadable() const { return unreadable_; }
  // Returns the error if such a watcher needs a previous value that is damaged, and else nullptr.
  const Error* damage_for(const WatchedRange& range, std::uint8_t flavor, Revision next) const;
  // The ranges of that audience in which something changed, in order of their first change.
  const std::vector<WatchedRange*>& matched() const { return matched_; }
  // What a watcher of a matched range is told who has that flavor and is told nothing below `next`; may be empty. Valid
  // until the next call.
  const Payload& payload(const WatchedRange& range, std::uint8_t flavor, Revision next);
  // Forgets the matches. Keeps a moderate amount of memory.
  void clear();

 private:
  struct Event {
    Revision revision;
    std::string_view kv;
    std::optional<std::string_view> prev_kv;  // if it exists and a watcher wants it
    bool is_delete = false;
    bool is_prev_kv_damaged = false;
  };
  // One event of one range; 0 in `next` is the end.
  struct Match {
    std::uint32_t event;
    std::uint32_t next;
  };

  Result<std::size_t> add(const mvcc::Change& change, WatchedRanges& ranges, Audience audience);
  Status add(const mvcc::IndexedChange& change, const Watcher& watcher);
  std::size_t add_event(const mvcc::Change& change, const mvcc::KeyValue& kv, bool wants_prev_kv);
  void add_match(WatchedRange& range, std::uint32_t event);
  void fill(Payload& payload, const WatchedRange& range, std::uint8_t flavor, Revision next);
  static void append_event(const Event& event, bool prev_kv, std::string& text);
  Result<std::optional<std::string_view>> value_before(std::string_view key,
                                                       Revision revision) const;

  const mvcc::ReadView* view_ = nullptr;
  std::optional<Error> unreadable_;
  std::optional<Error> damaged_prev_kv_;
  std::vector<Event> events_;
  std::vector<Match> matches_{{}};  // the first stands for none
  std::vector<WatchedRange*> matched_;
  std::size_t bytes_ = 0;       // matched
  std::size_t deliveries_ = 0;  // to come
  std::uint64_t changes_read_ = 0;
  std::uint64_t bytes_read_ = 0;

  // Payloads of one range, by flavor, for those who are told all of it.
  const WatchedRange* range_ = nullptr;
  std::array<Payload, kFlavors> whole_;
  std::uint8_t filled_ = 0;  // bit by flavor
  Payload part_;
};

}  // namespace etcd::watch
