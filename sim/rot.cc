#include "sim/rot.h"

#include <algorithm>
#include <string_view>
#include <vector>

#include "base/check.h"
#include "bolt/check.h"
#include "bolt/read_file.h"
#include "bolt/schema.h"
#include "bolt/testing/foreign_writer.h"

namespace etcd::sim {

namespace {

constexpr std::size_t kRotSectorBytes = base::CrashContents::kSectorBytes;

// FileImage reads the newest version from a copy of a db's bytes, which must be whole.
class FileImage {
 public:
  explicit FileImage(const std::string& bytes)
      : meta_(bolt::newest_meta_of(bytes)),
        pages_(bytes.data(), meta_.page_size, meta_.high_water) {}

  const bolt::Pages& pages() const { return pages_; }
  bolt::PageWalk walk() const { return {pages_, meta_.root_ref()}; }
  std::optional<bolt::BucketView> records() const {
    const bolt::BucketView root(pages_, {.page = meta_.root, .sum = meta_.root_sum}, 0);
    return root.bucket(bolt::schema::kKey).value_or(std::nullopt);
  }

 private:
  bolt::Meta meta_;
  bolt::Pages pages_;
};

std::vector<bolt::UsedPage> leaves_of_records(const std::string& file) {
  const FileImage image(file);
  const auto records = image.records();
  std::vector<bolt::UsedPage> leaves;
  if (!records || records->root().page == PageId(0)) return leaves;
  const std::uint64_t size = image.pages().page_size();
  for (bolt::PageWalk walk(image.pages(), records->root().ref()); walk.next();) {
    if (!image.pages().find(walk.page())->is_leaf()) continue;
    leaves.push_back({walk.page().value * size, walk.count() * size, walk.has_sum()});
  }
  return leaves;
}

std::optional<bolt::UsedPage> choose_page(const std::string& file, Rot::Target target,
                                          base::Rng& rng) {
  if (target == Rot::Target::kAnyPage) {
    std::vector<bolt::UsedPage> pages = bolt::used_pages(file);
    std::erase_if(pages, [](const bolt::UsedPage& page) { return !page.has_sum; });
    return pages.empty() ? std::nullopt : std::optional(pages[rng.below(pages.size())]);
  }
  const std::vector<bolt::UsedPage> leaves = leaves_of_records(file);
  const std::size_t from_end = target == Rot::Target::kLastLeaf ? 1 : 2;
  if (leaves.size() < from_end || !leaves[leaves.size() - from_end].has_sum) return std::nullopt;
  return leaves[leaves.size() - from_end];
}

// Returns the page with its overflow pages as the damage leaves them. `at` is a byte in use.
std::string rotten_page(const std::string& file, const bolt::UsedPage& page, std::size_t at,
                        Rot::Kind kind, base::Rng& rng) {
  std::string bytes = file.substr(page.offset, page.size);
  if (kind == Rot::Kind::kFlippedBit) {
    bytes[at] = static_cast<char>(bytes[at] ^ (1 << rng.below(8)));
  } else if (kind == Rot::Kind::kZeroedSector) {
    bytes.replace(at - at % kRotSectorBytes, kRotSectorBytes, kRotSectorBytes, '\0');
  } else {
    const bolt::Meta meta = bolt::newest_meta_of(file);
    const std::uint64_t other = 2 + rng.below(meta.high_water.value - 2);
    bytes.replace(0, meta.page_size, file, other * meta.page_size, meta.page_size);
    if (kind == Rot::Kind::kLostWrite) bolt::store(bytes.data(), page.offset / meta.page_size);
  }
  return bytes;
}

}  // namespace

Rot draw_rot(base::Rng& rng) {
  constexpr auto kKinds = static_cast<std::uint64_t>(Rot::Kind::kUnreadableSector) + 1;
  return {.kind = static_cast<Rot::Kind>(rng.below(kKinds)), .is_below_cache = rng.one_in(2)};
}

std::optional<std::uint64_t> rot_db(base::CrashFs& disk, const std::string& path, const Rot& rot,
                                    base::Rng& rng) {
  const std::string file = disk.exists(path) ? disk.contents(path) : std::string();
  const auto page = bolt::is_whole(file) ? choose_page(file, rot.target, rng) : std::nullopt;
  if (!page) return std::nullopt;
  const std::string_view sound = std::string_view(file).substr(page->offset, page->size);
  const std::size_t at = rng.below(sound.find_last_not_of('\0') + 1);
  if (rot.kind == Rot::Kind::kUnreadableSector) {
    disk.make_unreadable(path, page->offset + at);
    return page->offset;
  }
  const std::string rotten = rotten_page(file, *page, at, rot.kind, rng);
  if (rotten == sound) return std::nullopt;
  rot.is_below_cache ? disk.corrupt_below_cache(path, page->offset, rotten)
                     : disk.corrupt(path, page->offset, rotten);
  return page->offset;
}

bool is_db_sound(base::CrashFs& disk, const std::string& path) {
  const std::string cached = disk.contents(path);
  const auto file = disk.open(path, base::OpenMode::kRead);
  if (!file || !bolt::is_whole(cached)) return false;
  const FileImage image(cached);
  bolt::PageWalk walk = image.walk();
  while (walk.next()) {
    const std::string_view page = image.pages().raw(walk.page(), walk.count());
    std::string on_disk(page.size(), '\0');
    const auto offset = static_cast<std::uint64_t>(page.data() - cached.data());
    if (!(*file)->pread_uncached(offset, on_disk.data(), on_disk.size()) || on_disk != page)
      return false;
  }
  return walk.status().has_value();
}

SoundRecords::SoundRecords(base::CrashFs& disk, const std::string& path) {
  const std::string file = disk.contents(path);
  const FileImage image(file);
  const auto records = image.records();
  if (!records) return;
  bolt::Cursor cursor = records->cursor();
  for (cursor.first(); cursor.valid(); cursor.next())
    records_.emplace(cursor.key(), cursor.value());
  CHECK(cursor.status(), path);
}

// A scan that fails has noticed the damage.
bool SoundRecords::is_contradicted_by(const bolt::ReadTx& db) const {
  if (records_.empty()) return false;
  bool is_contradicted = false;
  (void)db.for_each(bolt::schema::kKey, [&](std::string_view key, std::string_view value) {
    const auto sound = records_.find(key);
    const bool is_old = key <= records_.rbegin()->first;
    is_contradicted =
        is_contradicted || (is_old && (sound == records_.end() || sound->second != value));
    return Status();
  });
  return is_contradicted;
}

bool SoundRecords::is_contradicted_by(const std::string& snapshot) const {
  base::CrashFs disk;
  CHECK(disk.open("/db", base::OpenMode::kCreate).value()->pwrite(0, snapshot));
  const auto db = bolt::read_file(disk, "/db");
  return !db || !bolt::check(*db).faults.empty() || is_contradicted_by(*db);
}

}  // namespace etcd::sim
