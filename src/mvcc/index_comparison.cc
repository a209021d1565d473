#include "mvcc/index_comparison.h"

#include <string>

#include "base/check.h"

namespace etcd::mvcc {

namespace {

// One transaction may change a key several times.
std::optional<std::uint32_t> place_of_change(const HistoryView& history, const ChangeId& change) {
  const auto newest = history.find(change.revision.main);
  if (!newest) return std::nullopt;
  std::uint32_t place = *newest;
  while (place > 0 && history[place].revision > change.revision) --place;
  return history[place] == change ? std::optional(place) : std::nullopt;
}

}  // namespace

tl::unexpected<Error> does_not_fit(std::string_view why) {
  return fail(Errc::kCorrupt, std::string("the index file does not fit the db: ").append(why));
}

IndexComparison::IndexComparison(const ReadView& view) : view_(view), keys_(view.index().seek({})) {
  CHECK(view.flushed() == view.revision(), view.flushed(), view.revision());
  if (const auto& keys = view.keys()) records_.emplace(view.db(), *keys);
}

Result<bool> IndexComparison::step(std::size_t count) {
  for (; count > 0 && records_; --count) TRY(compare_next_record(*records_));
  for (; count > 0 && keys_.valid(); --count) count_next_key();
  if (records_ || keys_.valid()) return false;
  if (in_db_ == in_index_) return true;
  return does_not_fit("the db lacks " + std::to_string(in_index_ - in_db_) + " of its records");
}

Status IndexComparison::compare_next_record(RecordScan& records) {
  TRY_ASSIGN(const bool has_record, records.next());
  if (!has_record) {
    records_.reset();
    return {};
  }
  const Revision revision = records.change().revision.main;
  if (const auto history = view_.index().find(records.kv().key)) {
    if (const auto place = place_of_change(*history, records.change())) {
      if (*place >= history->dropped_by_compaction(view_.compact_revision())) ++in_db_;
      return {};
    }
  }
  if (revision <= view_.compact_revision()) return {};
  return does_not_fit("it lacks the record of revision " + std::to_string(revision.value));
}

void IndexComparison::count_next_key() {
  const HistoryView history = keys_.history();
  in_index_ += history.size() - history.dropped_by_compaction(view_.compact_revision());
  keys_.next();
}

}  // namespace etcd::mvcc
