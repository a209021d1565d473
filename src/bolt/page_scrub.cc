#include "bolt/page_scrub.h"

#include <string_view>
#include <utility>

#include "base/plant.h"
#include "bolt/bucket_value.h"
#include "bolt/page_set.h"
#include "bolt/reachable.h"
#include "bolt/schema.h"
#include "bolt/version.h"

namespace etcd::bolt {

namespace {

// Neighbours in the file are read with one call, up to this size.
constexpr std::uint64_t kMaxScrubRunBytes = 128 << 10;
// A page with more overflow is read only if its header in the cache says the same.
constexpr std::uint64_t kMaxUnconfirmedBytes = 16 << 20;

// Returns the first key of a leaf that is chosen at random; empty for a bucket of one page.
std::string random_leaf_key(const Pages& pages, PageRef ref, base::Rng& rng) {
  std::string_view key;
  for (std::uint32_t depth = 0; depth < kMaxTreeDepth; ++depth) {
    const auto page = pages.find(ref);
    if (!page || page->is_leaf() || page->count() == 0) break;
    const auto child = page->branch_element(static_cast<std::uint32_t>(rng.below(page->count())));
    if (!child) break;
    key = child->key;
    ref = child->ref();
  }
  return std::string(key);
}

}  // namespace

class PageScrub::Step {
 public:
  Step(PageScrub& pass, Db& db, const IsEnough& is_enough)
      : pass_(pass),
        db_(db),
        tx_(db.begin_read()),
        pages_(tx_.version().pages()),
        is_enough_(is_enough) {}

  Slice run() {
    if (!std::exchange(pass_.has_read_root_, true)) visit(tx_.root().root().ref(), {}, {});
    while (!pass_.is_finished_ && !is_stopped_) visit_buckets();
    return std::move(slice_);
  }

 private:
  // Range holds the keys of a bucket that are left for the pass. Only a step within a range may
  // stop; other trees are visited as a whole.
  struct Range {
    std::string_view from;
    std::optional<std::string_view> to;  // It is included.
  };
  struct Where {
    const Range* range = nullptr;
    std::uint32_t depth = 0;
    bool enters_buckets = false;
  };
  // Run holds pages that were read ahead.
  struct Run {
    PageId first;
    std::string bytes;
  };

  // Continues until the step stops, or until the pass wraps or ends.
  void visit_buckets() {
    Cursor buckets = tx_.root().cursor();
    for (buckets.seek(pass_.next_.bucket); buckets.valid(); buckets.next()) {
      if (pass_.has_wrapped_ && buckets.key() > pass_.start_.bucket) break;
      visit_bucket(buckets.element());
      if (is_stopped_) return;
    }
    if (const Status read = buckets.status(); !read) note(read.error());
    pass_.is_finished_ = std::exchange(pass_.has_wrapped_, true);
    pass_.next_ = {};
    seen_.clear();
  }

  void visit_bucket(const LeafElement& element) {
    const auto bucket = element.is_bucket() ? BucketView::parse(pages_, element) : std::nullopt;
    if (!bucket || bucket->root().page == PageId(0)) return;
    if (element.key != pass_.next_.bucket) pass_.next_ = {std::string(element.key), {}};
    const std::string from = pass_.next_.key;
    Range range{.from = from, .to = last_key(element.key, *bucket)};
    if (pass_.has_wrapped_ && element.key == pass_.start_.bucket) {
      if (pass_.start_.key.empty()) return;
      range.to = pass_.start_.key;
    }
    visit(bucket->root().ref(), {}, {.range = &range, .enters_buckets = true});
  }

  std::optional<std::string_view> last_key(std::string_view name, const BucketView& bucket) {
    if (!pass_.last_ || pass_.last_->bucket != name) {
      Cursor cursor = bucket.cursor();
      if (!cursor.last()) return std::nullopt;
      pass_.last_ = {std::string(name), std::string(cursor.key())};
    }
    return pass_.last_->key;
  }

  // `low` is the parent's key for the page, or empty for a root. Recursion is at most
  // kMaxTreeDepth deep.
  void visit(PageRef ref, std::string_view low, const Where& where, std::uint64_t neighbours = 1) {
    std::string bytes;
    const Result<PageView> page = where.depth < kMaxTreeDepth
                                      ? fetch(ref, low, where, neighbours, bytes)
                                      : fail(corrupt_page(ref.page));
    if (!page) note(page.error());
    if (page && !page->is_leaf()) return visit_children(*page, low, where);
    if (page && page->has_sums() && where.enters_buckets) visit_nested_buckets(*page, where);
    may_stop_ = where.range != nullptr && is_enough_(slice_.bytes);
  }

  void visit_children(const PageView& branch, std::string_view low, const Where& where) {
    const Range* range = where.range;
    const Where below{range, where.depth + 1, where.enters_buckets};
    const std::uint32_t first =
        range != nullptr && branch.count() > 0 ? branch.child_for(range->from).value_or(0) : 0;
    for (std::uint32_t i = first; i < branch.count() && !is_stopped_; ++i) {
      const auto child = branch.branch_element(i);
      if (!child) return note(corrupt_page(load_page_header(&branch.bytes().front()).id));
      if (range != nullptr && i > first) {
        if (range->to && child->key > *range->to) return;
        // The step uses up the pages that it has read ahead before it stops.
        const bool stops = may_stop_ && in_run(child->page).empty() && child->key > range->from;
        if (stops) return stop_at(child->key);
      }
      visit(child->ref(), i == 0 ? low : child->key, below, neighbours_from(branch, i));
    }
  }

  void visit_nested_buckets(const PageView& leaf, const Where& where) {
    for (std::uint32_t i = 0; i < leaf.count(); ++i) {
      const auto element = leaf.leaf_element(i);
      if (!element || !element->is_bucket()) continue;
      const PageId root = bucket_target(element->value).value_or(PageId(0));
      if (root == PageId(0)) continue;
      visit({root, element->sum}, {}, {.depth = where.depth + 1, .enters_buckets = true});
    }
  }

  void stop_at(std::string_view key) {
    pass_.next_.key = key;
    is_stopped_ = true;
  }

  // Returns how many children from `index` on follow each other in the file.
  std::uint64_t neighbours_from(const PageView& branch, std::uint32_t index) const {
    const PageId first = branch.branch_element(index)->page;
    if (!in_run(first).empty()) return 1;
    std::uint32_t count = 1;
    for (; index + count < branch.count() && count < kMaxScrubRunBytes / pages_.page_size();
         ++count) {
      const auto next = branch.branch_element(index + count);
      if (!next || next->page.value != first.value + count || next->page >= pages_.high_water()) {
        break;
      }
    }
    return count;
  }

  // A branch on the way to the first key comes from the cache: the pass reads it from the disk
  // when it is at the first key of that branch.
  Result<PageView> fetch(PageRef ref, std::string_view low, const Where& where,
                         std::uint64_t neighbours, std::string& bytes) {
    if (ref.page.value < 2 || ref.page >= pages_.high_water()) return fail(corrupt_page(ref.page));
    if (!seen_.insert(ref.page)) return fail(page_used_twice(ref.page));
    if (where.range != nullptr && low < where.range->from) {
      const auto cached = pages_.find(ref);
      if (cached && !cached->is_leaf()) return *cached;
    }
    TRY(read_first_page(ref.page, neighbours, bytes));
    const PageHeader header = load_page_header(bytes.data());
    if (header.id != ref.page || !is_plausible(header)) return fail(corrupt_page(ref.page));
    if (header.overflow > 0) TRY(append(ref.page.next(), header.overflow, bytes));
    const auto page = PageView::parse(bytes);
    if (!page || !pages_.accepts(bytes, ref)) return fail(corrupt_page(ref.page));
    return *page;
  }

  bool is_plausible(const PageHeader& header) const {
    if (header.overflow >= pages_.high_water().value - header.id.value) return false;
    return std::uint64_t{header.overflow} * pages_.page_size() <= kMaxUnconfirmedBytes ||
           load_page_header(&pages_.raw(header.id, 1).front()).overflow == header.overflow;
  }

  // If a run cannot be read, each of its pages is tried alone.
  Status read_first_page(PageId id, std::uint64_t neighbours, std::string& bytes) {
    if (neighbours > 1) {
      run_ = {.first = id, .bytes = {}};
      if (!append(id, neighbours, run_.bytes)) run_.bytes.clear();
    }
    bytes = in_run(id);
    return bytes.empty() ? append(id, 1, bytes) : Status();
  }

  std::string_view in_run(PageId id) const {
    const std::uint64_t size = pages_.page_size();
    if (id < run_.first || id.value - run_.first.value >= run_.bytes.size() / size) return {};
    return std::string_view(run_.bytes).substr((id.value - run_.first.value) * size, size);
  }

  Status append(PageId first, std::uint64_t count, std::string& bytes) {
    const std::size_t size = count * pages_.page_size();
    slice_.bytes += size;
    if (PLANTED(scrubs_the_cache)) {
      bytes += pages_.raw(first, count);
      return {};
    }
    bytes.resize(bytes.size() + size);
    const auto got =
        db_.read_uncached(first.value * pages_.page_size(), &bytes[bytes.size() - size], size);
    if (got && *got == size) return {};
    return fail(Errc::kCorrupt, "db: page " + std::to_string(first.value) + " cannot be read: " +
                                    (got ? "the file ends" : got.error().detail));
  }

  void note(Error error) { slice_.damage.push_back(std::move(error)); }

  PageScrub& pass_;
  Db& db_;
  ReadTx tx_;
  const Pages& pages_;
  const IsEnough& is_enough_;
  Slice slice_;
  Run run_;
  PageSet seen_;
  bool may_stop_ = false;
  bool is_stopped_ = false;
};

PageScrub::PageScrub(const ReadTx& tx, base::Rng& rng) {
  const auto keys = tx.bucket(schema::kKey);
  if (!keys || !*keys) return;
  start_ = {std::string(schema::kKey),
            random_leaf_key(tx.version().pages(), (*keys)->root().ref(), rng)};
  next_ = start_;
}

PageScrub::Slice PageScrub::step(Db& db, const IsEnough& is_enough) {
  return Step(*this, db, is_enough).run();
}

}  // namespace etcd::bolt
