#include "mvcc/record_reader.h"

#include <algorithm>

#include "mvcc/read_view.h"
#include "mvcc/revision_key.h"

namespace etcd::mvcc {
namespace {

// From this many on, sorting pays.
constexpr std::size_t kManyRecords = 32;
// A record so few records ahead is nearer by stepping than by a search from the root.
constexpr double kNear = 24;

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

}  // namespace

Result<std::vector<std::string_view>> find_records(const ReadView& view,
                                                   const std::vector<KeyState>& states) {
  std::vector<std::string_view> records(states.size());
  std::vector<Wanted> in_db;
  for (std::size_t i = 0; i < states.size(); ++i) {
    const RevisionPair revision = states[i].modified;
    if (view.keys() && states.size() >= kManyRecords && revision.main <= view.flushed()) {
      in_db.push_back({revision, i});
    } else {
      TRY_ASSIGN(records[i], view.read_unchecked(revision));
    }
  }
  if (in_db.empty()) return records;
  if (!std::ranges::is_sorted(in_db, {}, &Wanted::revision)) std::ranges::sort(in_db, {}, &Wanted::revision);
  ForwardReader reader(view, view.keys()->unchecked());
  for (const Wanted& wanted : in_db) {
    TRY_ASSIGN(records[wanted.place], reader.read(wanted.revision));
  }
  return records;
}

Result<std::vector<std::string_view>> read_records(const ReadView& view,
                                                   const std::vector<KeyState>& states,
                                                   std::size_t max_bytes) {
  TRY_ASSIGN(std::vector<std::string_view> records, find_records(view, states));
  std::size_t bytes = 0;
  for (const std::string_view record : records) bytes += record.size();
  if (bytes > max_bytes) return fail(Errc::kRequestTooLarge);
  for (std::size_t i = 0; i < records.size(); ++i) {
    if (i + 1 < records.size()) __builtin_prefetch(records[i + 1].data());
    TRY(view.check(states[i], records[i]));
  }
  return records;
}

}  // namespace etcd::mvcc
