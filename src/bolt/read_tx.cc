#include "bolt/read_tx.h"

#include <utility>

#include "bolt/search.h"
#include "bolt/version.h"

namespace etcd::bolt {

std::optional<BucketView> BucketView::parse(const Pages& pages, const LeafElement& element) {
  const std::string_view value = element.value;
  if (value.size() < kBucketHeaderBytes) return std::nullopt;
  TreeRoot root{.page = PageId(load<std::uint64_t>(value.data())), .sum = element.sum};
  if (root.page == PageId(0)) {
    root.inline_page = value.substr(kBucketHeaderBytes);
    const auto page = PageView::parse(root.inline_page);
    if (!page || !page->is_leaf()) return std::nullopt;
  }
  return BucketView(pages, root, load<std::uint64_t>(value.data() + 8));
}

Result<std::optional<std::string_view>> BucketView::get(std::string_view key) const {
  TRY_ASSIGN(const auto element, find_element(*pages_, root_, key));
  if (!element || element->is_bucket()) return std::nullopt;
  return element->value;
}

Result<std::optional<BucketView>> BucketView::bucket(std::string_view name) const {
  TRY_ASSIGN(const auto element, find_element(*pages_, root_, name));
  if (!element || !element->is_bucket()) return std::nullopt;
  const auto view = parse(*pages_, *element);
  if (!view) return fail(Errc::kCorrupt, "db: the header of a bucket is damaged");
  return view;
}

Status ReadTx::for_each(std::string_view bucket, const std::function<Status(std::string_view key, std::string_view value)>& visit) const {
  TRY_ASSIGN(const auto found, this->bucket(bucket));
  if (!found) return {};
  Cursor cursor = found->cursor();
  for (cursor.first(); cursor.valid(); cursor.next()) TRY(visit(cursor.key(), cursor.value()));
  return cursor.status();
}

BucketView ReadTx::root() const {
  const Meta& meta = version_->meta();
  return BucketView(version_->pages(), {.page = meta.root, .sum = meta.root_sum},
                    meta.root_sequence);
}

Status ReadTx::on_mismatch(Error mismatch) const {
  if (version_->pages().tolerates(mismatch)) return {};
  return fail(std::move(mismatch));
}

std::uint64_t ReadTx::txid() const {
  return version_->meta().txid;
}

std::string_view ReadTx::mapped_bytes() const {
  return version_->pages().raw(PageId(0), version_->meta().high_water.value);
}

std::uint64_t ReadTx::size_bytes() const {
  return version_->size_bytes();
}

}  // namespace etcd::bolt
