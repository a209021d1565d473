#include "mvcc/record_reader.h"

#include <algorithm>

#include "mvcc/read_view.h"
#include "mvcc/record_loader.h"
#include "mvcc/revision_key.h"

namespace etcd::mvcc {
namespace {

// From this many on, sorting pays.
constexpr std::size_t kManyRecords = 32;
// A record so few records ahead is nearer by stepping than by a search from the root.
constexpr double kNear = 24;
constexpr std::size_t kManyPageFaults = 64;
constexpr std::uint64_t kMaxShortRead = 2048;
constexpr std::size_t kReadAheadBytes = std::size_t{128} << 10;

struct Wanted {
  RevisionPair revision;
  std::size_t place;
};

// Reads records in ascending order. To look at a key costs more than to step over it, since keys lie as far apart as
// values are long: so it steps as far as the revisions' distance says, given how densely records lay until now, and
// looks only then.
class ForwardReader {
 public:
  ForwardReader(const ReadView& view, const bolt::BucketView& keys) : view_(view), cursor_(keys.cursor()) {}

  // Revisions must ascend from call to call.
  Result<std::string_view> read(RevisionPair revision) {
    const RevisionKey key(revision);
    const double distance = std::max(1.0, static_cast<double>(revision.main.value - at_.main.value));
    if (cursor_.valid() && distance * density_ < kNear) {
      const double steps = step_to(key.view(), distance * density_);
      density_ += (steps / distance - density_) / 8;
    } else {
      cursor_.seek(key.view());
    }
    at_ = revision;
    if (cursor_.valid() && cursor_.key() == key.view()) return cursor_.value();
    cursor_.seek(key.view());  // the guess was too far off
    if (cursor_.valid() && cursor_.key() == key.view()) return cursor_.value();
    return view_.read_unchecked(revision);  // This reports the damage.
  }

 private:
  // Steps to about where `key` should be, then a few steps more towards it. Returns how many it took in all.
  double step_to(std::string_view key, double guess) {
    double steps = 0;
    for (; steps + 0.5 < guess && cursor_.valid(); ++steps) cursor_.next();
    for (; steps < kNear && cursor_.valid() && cursor_.key() < key; ++steps) cursor_.next();
    for (; steps > 0 && cursor_.valid() && cursor_.key() > key; --steps) cursor_.prev();
    return steps;
  }

  const ReadView& view_;
  bolt::Cursor cursor_;
  RevisionPair at_;     // last revision read
  double density_ = 1;  // records a main revision
};

// Calls `found` with the place in `states` and the record, until that fails.
template <typename Found>
Status find_records(const ReadView& view, const std::vector<KeyState>& states, Found found) {
  std::vector<Wanted> in_db;
  for (std::size_t i = 0; i < states.size(); ++i) {
    const RevisionPair revision = states[i].modified;
    if (view.keys() && states.size() >= kManyRecords && revision.main <= view.flushed()) {
      in_db.push_back({revision, i});
    } else {
      TRY_ASSIGN(const std::string_view record, view.read_unchecked(revision));
      TRY(found(i, record));
    }
  }
  if (in_db.empty()) return {};
  if (!std::ranges::is_sorted(in_db, {}, &Wanted::revision)) std::ranges::sort(in_db, {}, &Wanted::revision);
  ForwardReader reader(view, view.keys()->unchecked());
  for (const Wanted& wanted : in_db) {
    TRY_ASSIGN(const std::string_view record, reader.read(wanted.revision));
    TRY(found(wanted.place, record));
  }
  return {};
}

// Many page faults in a row would stall a loop for long. So one of many records is always tested.
bool may_be_cold(const ReadView& view, const std::vector<KeyState>& states,
                 const RangeOptions& options) {
  if (options.loader != nullptr && states.size() >= kManyPageFaults &&
      !view.cache_misses().are_recent())
    options.loader->test_sample(view, states);
  if (!view.cache_misses().are_recent()) return false;
  // The system's read-ahead is faster for a long read that needs a page in each of its windows.
  return states.size() <= std::max(kMaxShortRead, view.db().size_bytes() / kReadAheadBytes);
}

// A ForwardReader would step through leaves that were not loaded.
template <typename Found>
Status find_cold_records(const ReadView& view, const std::vector<KeyState>& states,
                         RecordLoader* loader, Found found) {
  std::vector<RevisionPair> in_db;
  for (const KeyState& state : states) {
    if (state.modified.main <= view.flushed()) in_db.push_back(state.modified);
  }
  std::ranges::sort(in_db);
  if (loader == nullptr) load_records(view, in_db);
  if (loader != nullptr && loader->add_missing(view, in_db)) return fail(Errc::kRefused);
  for (std::size_t i = 0; i < states.size(); ++i) {
    TRY_ASSIGN(const std::string_view record, view.read_unchecked(states[i].modified));
    TRY(found(i, record));
  }
  return {};
}

}  // namespace

Result<std::vector<std::string_view>> read_records(const ReadView& view,
                                                   const std::vector<KeyState>& states,
                                                   const RangeOptions& options) {
  // Without a limit, a record is checked while it is in the processor's cache.
  const bool checks_at_once =
      options.checks_records && options.max_bytes == RangeOptions().max_bytes;
  std::vector<std::string_view> records(states.size());
  std::size_t bytes = 0;
  const auto found = [&](std::size_t place, std::string_view record) {
    records[place] = record;
    bytes += record.size();
    return checks_at_once ? view.check(states[place], record) : Status();
  };
  TRY(may_be_cold(view, states, options) ? find_cold_records(view, states, options.loader, found)
                                         : find_records(view, states, found));
  if (checks_at_once || !options.checks_records) return records;
  if (bytes > options.max_bytes) return fail(Errc::kRequestTooLarge);
  for (std::size_t i = 0; i < records.size(); ++i) {
    if (i + 1 < records.size()) __builtin_prefetch(records[i + 1].data());
    TRY(view.check(states[i], records[i]));
  }
  return records;
}

}  // namespace etcd::mvcc
