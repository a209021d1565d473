#include "mvcc/range.h"

#include <algorithm>
#include <limits>
#include <optional>

#include "mvcc/index.h"
#include "mvcc/key_range.h"
#include "mvcc/key_value.h"
#include "mvcc/read_view.h"
#include "mvcc/record_reader.h"

namespace etcd::mvcc {
namespace {

// A key in range, as the index knows it.
struct Found {
  KeyState state;
  std::string_view kv;  // the answer, if the index has all of it
};

// What etcd makes of the order asked for: no order given means the index's own for the key, and ascending for other
// targets.
bool index_order(const RangeOptions& options) {
  return options.sort_target == SortTarget::kKey && options.sort_order != SortOrder::kDescend;
}

bool has_bounds(const RangeOptions& options) {
  return options.min_mod_revision != Revision(0) || options.max_mod_revision != Revision(0) ||
         options.min_create_revision != Revision(0) || options.max_create_revision != Revision(0);
}

bool outside(Revision revision, Revision min, Revision max) {
  return (max != Revision(0) && revision > max) || (min != Revision(0) && revision < min);
}

bool within_bounds(const RangeOptions& options, const KeyState& state) {
  return !outside(state.modified.main, options.min_mod_revision, options.max_mod_revision) &&
         !outside(state.created, options.min_create_revision, options.max_create_revision);
}

Result<Revision> revision_to_read(const ReadView& view, Revision asked) {
  if (asked > view.revision()) return fail(Errc::kFutureRevision);
  const Revision revision = asked <= Revision(0) ? view.revision() : asked;
  if (revision < view.compact_revision()) return fail(Errc::kCompacted);
  return revision;
}

// How many keys have to be looked at, in order of key.
std::int64_t keys_needed(const RangeOptions& options) {
  constexpr std::int64_t kAll = std::numeric_limits<std::int64_t>::max();
  return options.limit > 0 && index_order(options) && !has_bounds(options) ? options.limit : kAll;
}

// With a limit, the best keys are chosen whenever so many have been found.
std::size_t max_found(const RangeOptions& options) {
  constexpr std::size_t kMinBatch = 4096;
  if (options.limit <= 0) return std::numeric_limits<std::size_t>::max();
  return std::max(2 * static_cast<std::size_t>(options.limit), kMinBatch);
}

class Range {
 public:
  Range(const ReadView& view, const RangeOptions& options, Revision at)
      : view_(view),
        options_(options),
        range_(KeyRange::of(options.key, options.range_end)),
        at_(at),
        answers_from_index_(options.keys_only && options.sort_target != SortTarget::kValue),
        is_counted_(options.with_count && !has_bounds(options)) {}

  Result<RangeResult> run() && {
    if (options_.count_only) {
      result_.count = view_.index().count(range_, at_);
      return std::move(result_);
    }
    if (range_.kind == KeyRange::Kind::kSingle) {
      find_one();
    } else {
      TRY(collect());
    }
    if (options_.sort_target == SortTarget::kValue) {
      TRY(read_and_sort_by_value());
    } else {
      sort_by_state();
      cut(found_);
      if (answers_from_index_) {
        for (const Found& found : found_) result_.kvs.push_back(found.kv);
      } else {
        TRY(read(found_));
      }
    }
    return std::move(result_);
  }

 private:
  void find_one() {
    const auto state = view_.index().find(range_.begin, at_);
    if (!state) return;
    result_.count = 1;
    add_found(range_.begin, *state);
  }

  // The count is taken once, and before the keys: so that no key behind the last is looked at. With bounds all of them are.
  Status collect() {
    std::int64_t needed = keys_needed(options_);
    if (is_counted_) {
      result_.count = view_.index().count(range_, at_);
      result_.more = index_order(options_) && result_.count > needed;
      needed = std::min(needed, result_.count);
      found_.reserve(std::min(static_cast<std::size_t>(needed), max_found_));
    }
    IndexCursor cursor = view_.index().seek(range_.begin, at_);
    std::int64_t seen = 0;
    for (; seen < needed; ++seen) {
      const auto state = next(cursor);
      if (!state) break;
      add_found(answers_from_index_ ? cursor.key() : std::string_view(), *state);
      cursor.next();
      if (found_.size() == max_found_) TRY(keep_best());
    }
    if (is_counted_) return {};
    result_.count = seen;
    result_.more = result_.more || (index_order(options_) && seen == needed && next(cursor));
    return {};
  }

  // Drops the keys that the limit will cut off, whatever keys follow. Equal ones keep their order.
  Status keep_best() {
    if (options_.sort_target == SortTarget::kValue) {
      TRY_ASSIGN(const std::vector<ByValue> best, read_best_by_value());
      std::vector<Found> kept;
      for (const ByValue& one : best) kept.push_back(found_[one.place]);
      found_ = std::move(kept);
      return {};
    }
    sort_by_state();
    cut(found_);
    if (options_.sort_target == SortTarget::kKey) sort_by_state();  // Back to the index's order.
    if (!answers_from_index_) return {};
    std::string& kept = result_.owned.emplace_front();
    for (const Found& found : found_) kept += found.kv;
    std::size_t at = 0;
    for (Found& found : found_) {
      found.kv = std::string_view(kept).substr(at, found.kv.size());
      at += found.kv.size();
    }
    result_.owned.resize(1);
    return {};
  }

  // Moves the cursor to the next key in range that existed. The end of the range needs no look at
  // the keys, which have to be put together, if their count is known.
  std::optional<KeyState> next(IndexCursor& cursor) const {
    for (; cursor.valid(); cursor.next()) {
      if (!is_counted_ && !range_.contains(cursor.key())) break;
      if (const auto state = cursor.history().state(at_)) return state;
    }
    return std::nullopt;
  }

  // keys_only without a sort by value does not look at the db, and so knows no lease: as in
  // etcd 3.7.
  void add_found(std::string_view key, const KeyState& state) {
    if (!within_bounds(options_, state)) return;
    Found& found = found_.emplace_back(Found{state, {}});
    if (!answers_from_index_) return;
    found.kv = add_owned({.key = key,
                          .create_revision = state.created,
                          .mod_revision = state.modified.main,
                          .version = state.version,
                          .value = {},
                          .lease = {}});
  }

  void sort_by_state() {
    switch (options_.sort_target) {
      case SortTarget::kKey:
        if (!index_order(options_)) std::reverse(found_.begin(), found_.end());
        return;
      case SortTarget::kVersion:
        return sort_by(found_, [](const Found& f) { return f.state.version; });
      case SortTarget::kCreate:
        return sort_by(found_, [](const Found& f) { return f.state.created; });
      case SortTarget::kMod:
        return sort_by(found_, [](const Found& f) { return f.state.modified.main; });
      case SortTarget::kValue:
        return;
    }
  }

  // Equal elements stay in order of key either way.
  template <typename Element, typename Projection>
  void sort_by(std::vector<Element>& elements, Projection projection) const {
    if (options_.sort_order == SortOrder::kDescend) {
      std::ranges::stable_sort(elements, std::ranges::greater(), projection);
    } else {
      std::ranges::stable_sort(elements, std::ranges::less(), projection);
    }
  }

  template <typename Element>
  void cut(std::vector<Element>& elements) {
    if (options_.limit <= 0 || elements.size() <= static_cast<std::uint64_t>(options_.limit)) return;
    elements.erase(elements.begin() + options_.limit, elements.end());
    result_.more = true;
  }

  Status read(const std::vector<Found>& found) {
    std::vector<KeyState> states;
    states.reserve(found.size());
    for (const Found& f : found) states.push_back(f.state);
    TRY_ASSIGN(result_.kvs, read_records(view_, states, options_));
    return {};
  }

  struct ByValue {
    std::size_t place;  // In found_.
    KeyValue kv;
  };
  Result<std::vector<ByValue>> read_best_by_value() {
    TRY(read(found_));
    std::vector<ByValue> all(result_.kvs.size());
    for (std::size_t i = 0; i < all.size(); ++i) {
      all[i].place = i;
      TRY_ASSIGN(all[i].kv, decode_key_value(result_.kvs[i]));
    }
    sort_by(all, [](const ByValue& one) { return one.kv.value; });
    cut(all);
    return all;
  }

  Status read_and_sort_by_value() {
    TRY_ASSIGN(std::vector<ByValue> best, read_best_by_value());
    const std::vector<std::string_view> unsorted = std::exchange(result_.kvs, {});
    for (ByValue& one : best) {
      one.kv.value = {};
      result_.kvs.push_back(options_.keys_only ? add_owned(one.kv) : unsorted[one.place]);
    }
    return {};
  }

  // Encodes a KeyValue that lies neither in the tail nor in the db.
  std::string_view add_owned(const KeyValue& kv) {
    constexpr std::size_t kChunkBytes = 16 * 1024;
    const std::size_t size = encoded_size(kv);
    if (result_.owned.empty() || result_.owned.back().size() + size > result_.owned.back().capacity()) {
      result_.owned.emplace_back().reserve(std::max(size, kChunkBytes));
    }
    std::string& chunk = result_.owned.back();
    const std::size_t at = chunk.size();
    append_encoded(chunk, kv);
    return std::string_view(chunk).substr(at);
  }

  const ReadView& view_;
  const RangeOptions& options_;
  const KeyRange range_;
  const Revision at_;
  const bool answers_from_index_;
  const bool is_counted_;
  const std::size_t max_found_ = max_found(options_);
  std::vector<Found> found_;
  RangeResult result_;
};

}  // namespace

Result<RangeResult> range(const ReadView& view, const RangeOptions& options) {
  TRY_ASSIGN(const Revision at, revision_to_read(view, options.revision));
  return Range(view, options, at).run();
}

}  // namespace etcd::mvcc
