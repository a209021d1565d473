#include "mvcc/index_search.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "base/check.h"
#include "mvcc/index_branch.h"
#include "mvcc/packed_leaf.h"

namespace etcd::mvcc {

// The index has no sum of a tombstone, so the sums of its pages are checked instead.
Result<std::string_view> read_change(const ReadView& view, const IndexedChange& change) {
  if (!change.tombstone)
    return view.read({.modified = change.revision, .created = {}, .sum = change.sum});
  if (change.revision.main > view.flushed() || !view.keys())
    return view.read_unchecked(change.revision);
  TRY_ASSIGN(const auto record, view.keys()->get(RevisionKey(change.revision, true).view()));
  if (record) return *record;
  return fail(Errc::kCorrupt,
              "the db lacks a deletion of revision " + std::to_string(change.revision.main.value));
}

struct IndexSearch::Step {
  std::string begin;
  std::optional<std::string_view> end;
  std::size_t max_work = 0;
  std::size_t work = 0;
};

std::size_t IndexSearch::step(const IndexView& index, const KeyRange& range, std::size_t max_work) {
  CHECK(!is_finished_ && max_work > 0, max_work);
  Step step{.begin = std::exchange(next_key_, {}), .end = {}, .max_work = max_work};
  if (range.kind == KeyRange::Kind::kSingle) {
    const std::optional<HistoryView> history = index.find(range.begin);
    step.work = history ? add(*history) : 1;
    is_finished_ = true;
  } else {
    if (step.begin.empty()) step.begin = range.begin;
    if (range.kind == KeyRange::Kind::kInterval) step.end = range.end;
    is_finished_ = visit(*index.root(), step) || to() < options_.from;
  }
  if (is_finished_) std::ranges::sort(found_, {}, &IndexedChange::revision);
  work_ += step.work;
  return step.work;
}

// Returns false if the step's work is used up. It recurses once for each level of the tree.
// NOLINTNEXTLINE(misc-no-recursion)
bool IndexSearch::visit(const IndexNode& node, Step& step) {
  if (node.leaf) return visit_leaf(as_leaf(node), step);
  const IndexBranch& branch = as_branch(node);
  const std::uint32_t last = step.end ? branch.find(*step.end) : branch.count - 1U;
  for (std::uint32_t child = branch.find(step.begin); child <= last; ++child) {
    if (branch.below[child].newest < options_.from) continue;
    if (!visit(*branch.child[child], step)) return false;
  }
  return true;
}

bool IndexSearch::visit_leaf(const PackedLeaf& leaf, Step& step) {
  const std::uint32_t end = step.end ? leaf.find(*step.end).index : leaf.count;
  for (std::uint32_t slot = leaf.find(step.begin).index; slot < end; ++slot) {
    if (step.work >= step.max_work) {
      next_key_ = leaf.key(slot);
      return false;
    }
    step.work += add(leaf.history(slot));
  }
  return true;
}

// Returns the work: the key, and its changes that were added.
std::size_t IndexSearch::add(const HistoryView& history) {
  const std::optional<std::uint32_t> before = history.find(options_.from.prev());
  const std::uint32_t first = before ? *before + 1 : 0;
  counted_ += history.size() - first;
  std::uint32_t at = first;
  for (; at < history.size() && history[at].revision.main <= to(); ++at) {
    const ChangeId id = history[at];
    found_.push_back({id.revision, id.tombstone ? 0 : history.state_of(at).sum, id.tombstone});
    if (found_.size() >= 2 * options_.max_changes) drop_newest();
  }
  return 1 + at - first;
}

// Keeps at most max_changes changes, and never a part of a revision.
void IndexSearch::drop_newest() {
  const auto first_dropped = found_.begin() + static_cast<std::ptrdiff_t>(options_.max_changes);
  std::ranges::nth_element(found_, first_dropped, {}, &IndexedChange::revision);
  options_.to = first_dropped->revision.main.prev();
  std::erase_if(found_, [&](const IndexedChange& change) { return change.revision.main > to(); });
}

std::span<const IndexedChange> IndexSearch::changes_from(Revision revision) const {
  CHECK(is_finished_ && revision >= options_.from, revision, options_.from);
  const RevisionPair first{revision, 0};
  return {std::ranges::lower_bound(found_, first, {}, &IndexedChange::revision), found_.end()};
}

}  // namespace etcd::mvcc
