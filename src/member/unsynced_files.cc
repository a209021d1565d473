#include "member/unsynced_files.h"

#include <utility>

namespace etcd::member {

namespace {

// It inherits write_back() and keep_writing_back(), which do nothing.
class UnsyncedFile : public base::File {
 public:
  explicit UnsyncedFile(std::unique_ptr<base::File> file) : file_(std::move(file)) {}

  Status sync_data() override { return {}; }
  Status sync() override { return {}; }

  Result<std::size_t> pread(std::uint64_t offset, char* out, std::size_t size) override {
    return file_->pread(offset, out, size);
  }
  Result<std::size_t> pread_uncached(std::uint64_t offset, char* out, std::size_t size) override {
    return file_->pread_uncached(offset, out, size);
  }
  Status pwrite(std::uint64_t offset, std::string_view bytes) override {
    return file_->pwrite(offset, bytes);
  }
  Status pwritev(std::uint64_t offset, const std::vector<std::string_view>& pieces) override {
    return file_->pwritev(offset, pieces);
  }
  void forget_cached(std::uint64_t size) override { file_->forget_cached(size); }
  Status truncate(std::uint64_t size) override { return file_->truncate(size); }
  Status allocate(std::uint64_t size) override { return file_->allocate(size); }
  Result<std::uint64_t> size() override { return file_->size(); }
  Status try_lock() override { return file_->try_lock(); }
  bool is_private() override { return file_->is_private(); }
  bool is_open_elsewhere() override { return file_->is_open_elsewhere(); }
  Result<std::unique_ptr<base::Mapping>> map(std::size_t reserve) override {
    return file_->map(reserve);
  }
  Status map_anew(const base::Mapping& mapping, std::size_t from) override {
    return file_->map_anew(mapping, from);
  }
  const std::string& path() const override { return file_->path(); }

 private:
  const std::unique_ptr<base::File> file_;
};

}  // namespace

Result<std::unique_ptr<base::File>> UnsyncedFiles::open(const std::string& path,
                                                        base::OpenMode mode) {
  TRY_ASSIGN(std::unique_ptr<base::File> file, files_.open(path, mode));
  return std::make_unique<UnsyncedFile>(std::move(file));
}

Status UnsyncedFiles::sync_tree(const std::string& folder) {
  for (std::vector<std::string> paths = {folder}; !paths.empty();) {
    const std::string path = std::move(paths.back());
    paths.pop_back();
    if (const auto names = files_.list(path)) {
      for (const std::string& name : *names) paths.push_back(base::join_path(path, name));
      TRY(files_.sync_directory(path));
    } else {
      TRY_ASSIGN(const auto file, files_.open(path, base::OpenMode::kRead));
      TRY(file->sync());
    }
  }
  return files_.sync_directory(base::parent_path(folder));
}

}  // namespace etcd::member
