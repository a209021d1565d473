// DirtyPages: the page images that a commit writes, in memory until then.
//
// Owner: one commit or copy. Pages may be added in any order of their ids; they are written in ascending order,
// neighbours together.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string_view>
#include <vector>

#include "base/file.h"
#include "base/ids.h"
#include "base/result.h"
#include "bolt/rest.h"

namespace etcd::bolt {

class DirtyPages {
 public:
  explicit DirtyPages(std::uint32_t page_size) : page_size_(page_size) {}

  // Room for the image of pages [id, id + count): count * page_size bytes, which the caller fills, all of them. The
  // range must not meet one added before.
  char* add(PageId id, std::uint64_t count);
  // Pages that move to `id` as they are. `pages` must stay until write(), which copies them portion
  // by portion: a copy of megabytes at once would keep a core from the clients for too long.
  void add_moved(PageId id, std::string_view pages);
  bool empty() const { return images_.empty(); }
  std::uint64_t bytes() const { return bytes_; }
  // Writes all images to their places in the file; not durable. With `between`, it writes them in
  // portions.
  using BetweenPortions = std::function<Status()>;
  Status write(base::File& file, const BetweenPortions& between = {});
  void clear();

 private:
  struct Image {
    PageId id;
    std::uint64_t count;
    char* bytes;
    std::string_view moved = {};  // what write() fills `bytes` from, if anything
  };
  static constexpr std::uint64_t kSlabBytes = 256 * 1024;
  // Pieces in one call of pwritev: within the system's limit of 1024.
  static constexpr std::size_t kMaxPieces = 512;
  // A large commit has larger portions and not more of them, so that it keeps up with the writers.
  static constexpr std::uint64_t kPortionBytes = 128 * 1024;
  static constexpr std::uint64_t kMostPortions = 32;

  std::size_t end_of_portion(std::size_t from) const;
  void copy_moved(std::size_t from, std::size_t to);
  // Writes the first images of [from, to) that lie next to each other in the file; returns the
  // first one left.
  Result<std::size_t> write_neighbours(base::File& file, std::size_t from, std::size_t to);

  std::uint32_t page_size_;
  std::vector<std::unique_ptr<char[]>> slabs_;
  char* next_ = nullptr;
  std::uint64_t left_ = 0;
  std::uint64_t bytes_ = 0;
  std::vector<Image> images_;
};

}  // namespace etcd::bolt
