#include "archive/branches.h"

#include <algorithm>
#include <map>
#include <memory>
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

// Holds what a history has for a range of entries. Unreadable files count as missing.
class Counterpart {
 public:
  Status read(Store& store, const History& history, const LogFile& range) {
    for (const LogFile* file : all_logs_from(history, range.from)) {
      if (file->from >= range.to) break;
      auto log = fetch_log(store, *file);
      if (!log && !is_unreadable(log.error())) return fail(log.error());
      if (log) add(std::move(*log));
    }
    return {};
  }

  bool has(const mvcc::Change& change) const { return changes_.contains(change.id); }

  bool contradicts(const Delta& delta) const {
    const bool is_covered = covers(delta);
    for (const mvcc::Change& change : delta.changes) {
      const auto found = changes_.find(change.id);
      if (found == changes_.end() ? is_covered : found->second != change.kv) return true;
    }
    const auto later = revisions_.upper_bound(delta.to);
    if (later != revisions_.begin() && !delta.moments.empty() &&
        std::prev(later)->second > delta.moments.back().revision) {
      return true;
    }
    // A delta that catches up has the result of the writes, and not the writes themselves.
    if (!is_covered || delta.whole || !has_each_write_) return false;
    return std::ranges::any_of(delta.writes, [&](const BucketWrite& one) {
      return one.revision != Revision() && !writes_.contains({one.bucket, one.key, one.value});
    });
  }

 private:
  bool covers(const Delta& delta) const {
    LogIndex reached = delta.from;
    for (const auto& [from, to] : ranges_) {
      if (from <= reached) reached = std::max(reached, to);
    }
    return reached >= delta.to;
  }

  void add(FetchedLog log) {
    for (const Delta& delta : log.deltas) {
      ranges_.emplace(delta.from, delta.to);
      if (!delta.moments.empty()) revisions_.emplace(delta.to, delta.moments.back().revision);
      has_each_write_ = has_each_write_ && !delta.whole;
      for (const mvcc::Change& change : delta.changes) changes_.emplace(change.id, change.kv);
      for (const BucketWrite& one : delta.writes) writes_.emplace(one.bucket, one.key, one.value);
    }
    bytes_.push_back(std::move(log.bytes));
  }

  std::vector<std::unique_ptr<const std::string>> bytes_;  // The views below lie in them.
  std::set<std::pair<LogIndex, LogIndex>> ranges_;
  std::map<LogIndex, Revision> revisions_;
  std::map<mvcc::ChangeId, std::string_view> changes_;
  std::set<std::tuple<std::string_view, std::string_view, std::optional<std::string_view>>> writes_;
  bool has_each_write_ = true;
};

// The highest revision up to which both are known to be equal; nothing if they differ.
Result<std::optional<Revision>> compare_file(Store& store, const LogFile& file,
                                             const History& history) {
  const auto log = fetch_log(store, file);
  if (!log && !is_unreadable(log.error())) return fail(log.error());
  if (!log) return Revision();
  Counterpart other;
  TRY(other.read(store, history, file));
  Revision equal;
  for (const Delta& delta : log->deltas) {
    const bool is_shared = history.contains(file.chain, delta.to);
    if (!is_shared && other.contradicts(delta)) return std::nullopt;
    if (!delta.changes.empty() && (is_shared || other.has(delta.changes.back())))
      equal = std::max(equal, delta.changes.back().id.revision.main);
  }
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
