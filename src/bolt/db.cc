#include "bolt/db.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "base/check.h"
#include "bolt/bucket_state.h"
#include "bolt/commit.h"
#include "bolt/db_state.h"
#include "bolt/open_file.h"
#include "bolt/reachable.h"

namespace etcd::bolt {

Db::Db(std::unique_ptr<State> state) : state_(std::move(state)) {}

Db::~Db() {
  CHECK(!state_->writing, state_->path);
}

Result<std::unique_ptr<Db>> Db::open(base::FileSystem& fs, const std::string& path, const Options& options) {
  TRY(make_file_if_missing(fs, path, options.page_size));
  return open_existing(fs, path, options);
}

Result<std::unique_ptr<Db>> Db::open_existing(base::FileSystem& fs, const std::string& path, const Options& options) {
  TRY_ASSIGN(OpenedFile opened, open_file(fs, path, options));
  auto state = std::make_unique<State>();
  state->options = options;
  state->path = path;
  state->file_size = opened.file_size;
  state->store = std::make_shared<const Store>(
      Store{std::move(opened.file), std::move(opened.mapping), options.on_mismatch});
  state->publish(std::make_shared<const Version>(state->store, opened.meta));
  return std::unique_ptr<Db>(new Db(std::move(state)));
}

ReadTx Db::begin_read() const {
  return ReadTx(state_->newest_version());
}

bool Db::is_read() const {
  const std::lock_guard lock(state_->mutex);
  long versions = state_->store.use_count() - 1;
  for (const auto& store : state_->outgrown) versions += store.use_count() - 1;
  return state_->newest.use_count() > 1 || versions > 1;
}

Status Db::load_freelist() {
  TRY_ASSIGN(const bool has_all, search_free_pages(0));
  if (has_all) return {};
  return state_->end_search(state_->search->reachable.finish());
}

Result<bool> Db::search_free_pages(std::uint64_t pages) {
  if (state_->knows_free_pages()) return true;
  if (state_->broken) return fail(*state_->broken);
  if (!state_->search) {
    state_->search = std::make_unique<FreePageSearch>(state_->newest_version());
    state_->freelist.emplace(PageSet(), state_->search->version->pin());
  }
  const Result<bool> found = state_->search->reachable.step(pages);
  if (found && !*found) return false;
  TRY(state_->end_search(found ? Status() : fail(found.error())));
  return true;
}

Status Db::State::end_search(const Status& outcome) {
  if (!outcome) broken = outcome.error();
  TRY(outcome);
  freelist->put_back(search->reachable.others());
  found_unsummed_pages = search->reachable.unsummed();
  search.reset();
  update_sizes();
  return {};
}

bool Db::knows_free_pages() const {
  return state_->knows_free_pages();
}

void Db::end_writing() {
  CHECK(!state_->writing, state_->path);
  if (!state_->broken) state_->broken = Error{Errc::kStopped};
  state_->search.reset();
  state_->freelist.reset();
}

Result<WriteTx> Db::begin_write() {
  CHECK(!state_->writing, state_->path);
  if (state_->broken) return fail(*state_->broken);
  if (!state_->search) TRY(load_freelist());
  state_->freelist->release();
  state_->release_outgrown();
  state_->writing = true;
  return WriteTx(std::make_unique<WriteTxState>(*state_, state_->newest_version()));
}

std::uint64_t Db::size_bytes() const {
  return state_->size_bytes.load(std::memory_order_acquire);
}
std::uint64_t Db::in_use_bytes() const {
  return state_->in_use_bytes.load(std::memory_order_relaxed);
}
std::uint64_t Db::unsummed_bytes() const {
  return state_->unsummed_bytes.load(std::memory_order_relaxed);
}
std::uint32_t Db::page_size() const {
  return state_->newest_version()->meta().page_size;
}
const std::string& Db::path() const {
  return state_->path;
}

bool Db::is_open_elsewhere() {
  return state_->store->file->is_open_elsewhere();
}

Result<std::size_t> Db::read_uncached(std::uint64_t offset, char* out, std::size_t size) {
  return state_->store->file->pread_uncached(offset, out, size);
}

bool Db::is_writable() const {
  return !state_->broken;
}

// A snapshot has its newest meta in page 0, whatever its transaction id is.
Result<bool> Db::restore_meta() {
  CHECK(!state_->writing, state_->path);
  if (state_->broken) return fail(*state_->broken);
  const Meta meta = state_->newest_version()->meta();
  for (const std::uint64_t slot : {0U, 1U}) {
    char bytes[kMetaPageBytes];
    const auto got = read_uncached(slot * meta.page_size, bytes, sizeof bytes);
    if (got && parse_meta({bytes, *got}) == meta) return false;
  }
  const Status written = write_meta(*state_, meta);
  if (!written) state_->broken = written.error();
  TRY(written);
  return true;
}

std::uint64_t Db::awaiting_bytes() {
  if (!state_->knows_free_pages()) return 0;
  state_->freelist->release();
  return state_->freelist->awaiting() * page_size();
}

bool Db::has_end_to_cut() {
  if (!state_->knows_free_pages()) return false;
  state_->freelist->release();
  const PageId mark = state_->newest_version()->meta().high_water;
  const PageId needed =
      std::max(state_->freelist->free().run_before(mark), state_->freelist->old_high_water());
  return state_->size_after_cut(needed.value * page_size()) < state_->file_size;
}

std::uint64_t Db::spare_bytes() const {
  return state_->spare_bytes();
}

void Db::set_growth_bytes(std::uint64_t bytes) {
  state_->options.growth_bytes = bytes;
}

void Db::cut_file(std::uint64_t most) {
  CHECK(!state_->writing, state_->path);
  state_->cut_file(most);
}

Result<std::vector<std::string>> Db::verify_pages() {
  CHECK(!state_->writing, state_->path);
  TRY(load_freelist());
  const std::shared_ptr<const Version> version = state_->newest_version();
  TRY_ASSIGN(const PageSet reachable, reachable_pages(version->pages(), version->meta()));
  std::vector<std::string> faults;
  for (PageId page(2); page < version->meta().high_water; page = page.next()) {
    const int uses = int{reachable.contains(page)} + int{state_->freelist->free().contains(page)} +
                     int{state_->freelist->is_awaiting(page)};
    if (uses != 1) {
      faults.push_back("page " + std::to_string(page.value) + " counts " + std::to_string(uses) + " times");
    }
  }
  return faults;
}

void Db::State::publish(std::shared_ptr<const Version> version) {
  {
    const std::lock_guard lock(mutex);
    newest.swap(version);
  }
  update_sizes();
  // `version`, the one before, goes here unless a reader has it: outside the mutex.
}

Status Db::State::make_room(std::uint64_t size) {
  const std::uint64_t reserved = store->mapping->reserved();
  if (size <= reserved) return {};
  auto mapping = map_with_room(*store->file, 2 * reserved, size);
  if (!mapping) {
    return fail(Errc::kNoSpace, "no address space to grow in: " + mapping.error().detail);
  }
  auto wider =
      std::make_shared<const Store>(Store{store->file, std::move(*mapping), options.on_mismatch});
  const std::lock_guard lock(mutex);
  outgrown.push_back(std::exchange(store, std::move(wider)));
  return {};
}

// The file ends with a growth step, and one more than is needed may stay, so that it is not cut and
// extended in turn.
std::uint64_t Db::State::size_after_cut(std::uint64_t needed) const {
  const std::uint64_t step = options.growth_bytes;
  const std::uint64_t size = (needed + step - 1) / step * step;
  return size + step <= file_size ? size : file_size;
}

// A commit that has failed may have left a meta page that needs more of the file.
std::uint64_t Db::State::spare_bytes() const {
  return needed_bytes && !broken ? file_size - size_after_cut(*needed_bytes) : 0;
}

void Db::State::cut_file(std::uint64_t most) {
  const std::uint64_t bytes = std::min(spare_bytes(), most);
  if (bytes == 0) return;
  file_size -= bytes;
  // A call that fails may have cut the file all the same: the smaller size is there in any case.
  (void)store->file->truncate(file_size);
  // Without this, each later cut would search the page tables of this one: 0.5 ms a gigabyte.
  const Status mapped = store->file->map_anew(*store->mapping, file_size);
  if (!mapped) broken = mapped.error();
}

void Db::State::release_outgrown() {
  std::vector<std::shared_ptr<const Store>> unused;  // unmapped after the mutex is free again
  const std::lock_guard lock(mutex);
  const auto first = std::partition(outgrown.begin(), outgrown.end(),
                                    [](const auto& s) { return s.use_count() > 1; });
  unused.assign(std::move_iterator(first), std::move_iterator(outgrown.end()));
  outgrown.erase(first, outgrown.end());
}

void Db::State::update_sizes() {
  const std::uint64_t size = newest->size_bytes();
  const std::uint64_t unused =
      knows_free_pages() ? freelist->free().size() + freelist->awaiting() : 0;
  const std::uint64_t unsummed =
      found_unsummed_pages - std::min(found_unsummed_pages, summed_pages);
  unsummed_bytes.store(unsummed * newest->meta().page_size, std::memory_order_relaxed);
  // In this order, since in_use == size means that the free pages are not known. A thread that reads
  // the size first must not find an older, smaller number of bytes in use.
  in_use_bytes.store(size - unused * newest->meta().page_size, std::memory_order_relaxed);
  size_bytes.store(size, std::memory_order_release);
}

}  // namespace etcd::bolt
