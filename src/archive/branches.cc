#include "archive/branches.h"

#include <algorithm>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <tuple>
#include <utility>

#include "archive/fetched_log.h"
#include "base/plant.h"

namespace etcd::archive {

namespace {

constexpr std::size_t kMaxBranchFiles = 6;
constexpr std::size_t kMaxComparedBytes = std::size_t{2} << 20;

// Holds what a history has in place of some deltas. Unreadable files count as missing.
class Counterpart {
 public:
  // The bytes of the deltas must outlive the object.
  explicit Counterpart(const std::vector<Delta>& deltas) {
    for (const Delta& delta : deltas) {
      from_ = std::min(from_, delta.from);
      to_ = std::max(to_, delta.to);
      for (const mvcc::Change& change : delta.changes) changes_[change.id].kv = change.kv;
      for (const BucketWrite& one : delta.writes)
        missing_writes_.emplace(one.bucket, one.key, one.value);
    }
  }

  Status read(Store& store, const History& history, const LogFile& range) {
    for (const LogFile* file : all_logs_from(history, range.from)) {
      if (file->from >= range.to) break;
      auto log = fetch_log(store, *file);
      if (!log && !is_unreadable(log.error())) return fail(log.error());
      if (log)
        TRY(log->for_each([this](const Delta& delta) {
          add(delta);
          return Status();
        }));
    }
    return {};
  }

  bool has(const mvcc::Change& change) const { return changes_.at(change.id).is_found; }

  bool contradicts(const Delta& delta) const {
    const bool is_covered = covers(delta);
    for (const mvcc::Change& change : delta.changes) {
      const Sought& sought = changes_.at(change.id);
      if (sought.is_found ? sought.differs || sought.kv != change.kv : is_covered) return true;
    }
    const auto later = revisions_.upper_bound(delta.to);
    if (later != revisions_.begin() && !delta.moments.empty() &&
        std::prev(later)->second > delta.moments.back().revision) {
      return true;
    }
    // A delta that catches up has the result of the writes, and not the writes themselves.
    if (!is_covered || delta.whole || !has_each_write_) return false;
    return std::ranges::any_of(delta.writes, [&](const BucketWrite& one) {
      return one.revision != Revision() &&
             missing_writes_.contains({one.bucket, one.key, one.value});
    });
  }

 private:
  struct Sought {
    std::string_view kv;
    bool is_found = false;
    bool differs = false;
  };

  bool covers(const Delta& delta) const {
    LogIndex reached = delta.from;
    for (const auto& [from, to] : ranges_) {
      if (from <= reached) reached = std::max(reached, to);
    }
    return reached >= delta.to;
  }

  void add(const Delta& delta) {
    if (delta.to > from_ && delta.from < to_) ranges_.emplace(delta.from, delta.to);
    if (!delta.moments.empty() && delta.to <= to_)
      revisions_.emplace(delta.to, delta.moments.back().revision);
    // Of the revisions before the deltas, only the last is compared.
    if (revisions_.size() > 1 && std::next(revisions_.begin())->first <= from_)
      revisions_.erase(revisions_.begin());
    has_each_write_ = has_each_write_ && !delta.whole;
    for (const mvcc::Change& change : delta.changes) {
      const auto sought = changes_.find(change.id);
      if (sought == changes_.end() || std::exchange(sought->second.is_found, true)) continue;
      sought->second.differs = sought->second.kv != change.kv;
    }
    for (const BucketWrite& one : delta.writes)
      missing_writes_.erase({one.bucket, one.key, one.value});
  }

  LogIndex from_ = kMaxIndex;
  LogIndex to_;
  std::set<std::pair<LogIndex, LogIndex>> ranges_;
  std::map<LogIndex, Revision> revisions_;
  std::map<mvcc::ChangeId, Sought> changes_;
  std::set<std::tuple<std::string_view, std::string_view, std::optional<std::string_view>>>
      missing_writes_;
  bool has_each_write_ = true;
};

// The highest revision up to which both are known to be equal; nothing if they differ.
Result<std::optional<Revision>> compare_file(Store& store, const LogFile& file,
                                             const History& history) {
  auto log = fetch_log(store, file);
  if (!log && !is_unreadable(log.error())) return fail(log.error());
  if (!log) return Revision();
  std::optional<Revision> equal = Revision();
  const auto note_equal = [&](const Delta& delta) {
    if (equal && !delta.changes.empty())
      equal = std::max(*equal, delta.changes.back().id.revision.main);
  };
  std::string batch;
  std::vector<bool> continues;  // The encoding lacks this field of the batch's deltas.
  const auto compare_batch = [&]() -> Status {
    TRY_ASSIGN(const std::vector<Delta> deltas, read_log(batch));
    Counterpart other(deltas);
    TRY(other.read(store, history, file));
    for (std::size_t i = 0; i < deltas.size(); ++i) {
      const Delta& delta = deltas[i];
      if (other.contradicts(delta)) equal.reset();
      if (!continues[i] && !delta.changes.empty() && other.has(delta.changes.back()))
        note_equal(delta);
    }
    batch.clear();
    continues.clear();
    return {};
  };
  TRY(log->for_each([&](const Delta& delta) -> Status {
    if (history.contains(file.chain, delta.to)) {
      note_equal(delta);
    } else if (equal) {
      append_delta(batch, delta);
      continues.push_back(delta.continues);
    }
    return batch.size() < kMaxComparedBytes ? Status() : compare_batch();
  }));
  if (!batch.empty()) TRY(compare_batch());
  return equal;
}

// The newest revision of the objects that both have.
Revision shared_revision(const History& branch, const History& history) {
  Revision shared(1);
  for (const Base& base : branch.bases) {
    if (history.contains(base.chain, base.index)) shared = std::max(shared, base.revision);
  }
  for (const LogFile& file : branch.logs) {
    if (history.contains(file.chain, file.to)) shared = std::max(shared, file.revision);
  }
  return shared;
}

// In version 1, two members may have begun chains at once, of which one never got a base.
bool is_abandoned(const Chain& last, const History& history) {
  return last.version == 1 && first_base(last) == nullptr && first_base(history) != nullptr;
}

// An object may be stored in a chain while retention removes that chain and those that link it to
// the history. Such a leftover restores nothing, and has ended before the history's first base.
bool is_leftover(const History& branch, const History& history) {
  const Base* const first = first_base(history);
  if (first == nullptr || first_base(branch) != nullptr) return false;
  const Reach end = end_of(branch);
  return end.index <= first->index && end.revision <= first->revision &&
         end.time_ms <= first->time_ms;
}

}  // namespace

Result<bool> is_side_branch(Store& store, const std::vector<Chain>& catalog, const Chain& last,
                            const History& history) {
  if (last.cluster != history.cluster || last.history != history.history) return false;
  if (PLANTED(archive_overlooks_clones)) return true;
  const Reach end = end_of(last);
  if (end.revision > end_of(history).revision) return false;
  TRY_ASSIGN(const History branch, read_history(store, catalog, last));
  Revision equal = shared_revision(branch, history);
  for (const LogFile* file : last_files_with_changes(branch, kMaxBranchFiles)) {
    if (history.contains(file->chain, file->to)) break;
    TRY_ASSIGN(const auto compared, compare_file(store, *file, history));
    if (!compared) return false;
    equal = std::max(equal, *compared);
  }
  return equal >= end.revision || is_abandoned(last, history) || is_leftover(branch, history);
}

}  // namespace etcd::archive
