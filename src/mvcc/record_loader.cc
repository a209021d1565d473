#include "mvcc/record_loader.h"

#include <algorithm>
#include <array>
#include <chrono>

#include "bolt/page_loader.h"
#include "bolt/version.h"
#include "mvcc/read_view.h"
#include "mvcc/revision_key.h"

namespace etcd::mvcc {

namespace {

// More reads in flight would only delay the writes of the WAL.
constexpr std::size_t kRecordsAhead = 32;
constexpr int kLeavesAhead = 16;
// The remainder of a larger revision is left to the system's read-ahead.
constexpr int kMaxLeavesOfRevision = 512;
// A read from memory is faster, and no disk is.
constexpr std::chrono::nanoseconds kSlowReadTime = std::chrono::microseconds(50);

bolt::PageLoader page_loader_of(const ReadView& view,
                                bolt::PageLoader::Part part = bolt::PageLoader::Part::kValue) {
  return {view.db().version().pages(), view.keys() ? view.keys()->root() : bolt::TreeRoot{}, part};
}

void request_leaves(bolt::PageLoader& pages, std::span<const RevisionPair> revisions) {
  const std::vector<RevisionKey> keys(revisions.begin(), revisions.end());
  std::vector<std::string_view> views(keys.size());
  std::ranges::transform(keys, views.begin(), &RevisionKey::view);
  pages.request_leaves(views);
}

}  // namespace

void RecordLoader::test_sample(const ReadView& view, std::span<const KeyState> states) const {
  if (clock_ == nullptr) return;
  const std::int64_t begun_ns = clock_->monotonic_ns();
  (void)view.read_unchecked(states[states.size() / 2].modified);
  if (clock_->monotonic_ns() - begun_ns < kSlowReadTime.count()) return;
  RecordLoader().add_missing(view, std::array{states.front().modified, states.back().modified});
}

bool RecordLoader::add_missing(const ReadView& view, std::span<const RevisionPair> revisions) {
  bolt::PageLoader pages = page_loader_of(view);
  const auto first = std::ranges::find_if(revisions, [&](RevisionPair revision) {
    return revision.main <= view.flushed() && !pages.is_in_memory(RevisionKey(revision).view());
  });
  if (first == revisions.end()) {
    view.cache_misses().note_hits(std::ssize(revisions));
    return false;
  }
  view.cache_misses().note_miss();
  missing_.insert(missing_.end(), first, revisions.end());
  return true;
}

// Works from the end, so that the same records stay in flight from step to step.
void RecordLoader::step(const ReadView& view, std::size_t max_reads) {
  bolt::PageLoader pages = page_loader_of(view);
  std::vector<RevisionPair> in_flight;
  for (; !missing_.empty() && in_flight.size() < max_reads; missing_.pop_back()) {
    if (!pages.request(RevisionKey(missing_.back()).view())) in_flight.push_back(missing_.back());
  }
  missing_.insert(missing_.end(), in_flight.rbegin(), in_flight.rend());
}

std::vector<RevisionPair> RecordLoader::take(std::size_t count) {
  const std::size_t kept = missing_.size() - std::min(count, missing_.size());
  const std::span<const RevisionPair> last = std::span(missing_).subspan(kept);
  std::vector<RevisionPair> taken(last.rbegin(), last.rend());
  missing_.resize(kept);
  return taken;
}

void load_records(const ReadView& view, std::span<const RevisionPair> revisions) {
  if (RecordLoader first; !first.add_missing(view, revisions)) return;
  bolt::PageLoader pages = page_loader_of(view);
  constexpr std::size_t kBatch = kRecordsAhead / 2;
  for (std::size_t i = 0, requested = 0; i < revisions.size(); ++i) {
    for (; requested < std::min(revisions.size(), i + kBatch + 1); requested += kBatch)
      request_leaves(pages,
                     revisions.subspan(requested, std::min(kBatch, revisions.size() - requested)));
    pages.load(RevisionKey(revisions[i]).view());
  }
}

// A cursor looks beyond the last change that it returns. So the last leaf that is in memory does
// not count.
Revision request_changes(const ReadView& view, Revision from, Revision to) {
  if (from > view.flushed()) return to;
  bolt::PageLoader pages = page_loader_of(view, bolt::PageLoader::Part::kLeaf);
  const RevisionKey first(RevisionPair{from, 0});
  std::string_view key = first.view();
  Revision last = from.prev();
  int missing = 0;
  for (int leaves = 0; leaves < kMaxLeavesOfRevision && !key.empty(); ++leaves) {
    if (!pages.request(key) || missing > 0) ++missing;
    const auto begins = parse_revision_key(key);
    if (missing == 0 && begins) last = std::max(last, begins->revision.main.prev());
    if (last >= to) return to;
    key = pages.next_leaf_key();
    if (leaves >= kLeavesAhead && (last >= from || missing >= kLeavesAhead)) break;
  }
  if (missing == 0) return key.empty() ? to : std::max(last, from);
  view.cache_misses().note_miss();
  return last;
}

void load_changes(const ReadView& view, Revision revision) {
  if (revision > view.flushed()) return;
  bolt::PageLoader pages = page_loader_of(view, bolt::PageLoader::Part::kLeaf);
  const RevisionKey first(RevisionPair{revision, 0});
  std::string_view key = first.view();
  for (int leaves = 0; leaves < kMaxLeavesOfRevision && !key.empty(); ++leaves) {
    if (leaves % (kLeavesAhead / 2) == 1) request_changes(view, revision, revision);
    pages.load(key);
    const auto begins = parse_revision_key(key);
    if (!begins || begins->revision.main > revision) return;
    key = pages.next_leaf_key();
  }
}

}  // namespace etcd::mvcc
