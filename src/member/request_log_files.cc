#include "member/request_log_files.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>
#include <zlib.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <filesystem>
#include <map>
#include <memory>
#include <string_view>

#include "base/file.h"
#include "base/go_text.h"

namespace etcd::member {

namespace {

constexpr unsigned kLogPieceBytes = 256 << 10;
constexpr std::size_t kMaxLoggedLineBytes = std::size_t{2} << 20;

using LogFile = std::unique_ptr<gzFile_s, int (*)(gzFile)>;

tl::unexpected<Error> cannot_read(const std::string& path, const std::string& cause) {
  return fail(Errc::kIo, "it cannot read " + path + ": " + cause);
}

// zlib passes a file that is not compressed through.
Result<LogFile> open_log_file(const std::string& path) {
  const int fd = ::open(path.c_str(), O_RDONLY | O_CLOEXEC | O_NONBLOCK);
  if (fd < 0) return cannot_read(path, base::error_text(errno));
  // The logs must not displace the database from the page cache.
  (void)::posix_fadvise(fd, 0, 0, POSIX_FADV_NOREUSE);
  struct stat about {};
  if (::fstat(fd, &about) == 0 && S_ISREG(about.st_mode)) {
    if (LogFile file{::gzdopen(fd, "r"), ::gzclose}) return file;
  }
  ::close(fd);
  return cannot_read(path, "it is not a regular file");
}

// Calls `take` for each whole line, until it returns false.
Status read_log_lines(const LogFile& file, const std::string& path,
                      const std::function<bool()>& has_time,
                      const std::function<bool(std::string_view)>& take) {
  std::string buffer;
  while (has_time()) {
    const std::size_t kept = buffer.size();
    buffer.resize(kept + kLogPieceBytes);
    const int got = ::gzread(file.get(), buffer.data() + kept, kLogPieceBytes);
    if (got <= 0) {
      int code = Z_OK;
      (void)::gzerror(file.get(), &code);
      if (code == Z_OK) return {};
      return cannot_read(path, code == Z_ERRNO ? base::error_text(errno) : "it is damaged");
    }
    std::string_view left(buffer.data(), kept + static_cast<std::size_t>(got));
    for (std::size_t end = 0; (end = left.find('\n')) != std::string_view::npos;) {
      if (!take(left.substr(0, end))) return {};
      left.remove_prefix(end + 1);
    }
    // logrotate's copytruncate leaves a hole of any size before the first line.
    buffer = std::string(left.substr(left.size() - std::min(left.size(), kMaxLoggedLineBytes)));
  }
  return fail(Errc::kTimeout, "the search has run out of time");
}

bool has_other_compression(std::string_view name) {
  return std::ranges::any_of(std::array{".xz", ".bz2", ".zst", ".lz4"},
                             [&](const char* ending) { return name.ends_with(ending); });
}

// The member makes requests-2027-01-31T10-14-59.000.log from requests.log. logrotate makes
// requests.log.1 or requests.log-20270131.
bool is_older_log(std::string_view name, const std::filesystem::path& log) {
  if (name.ends_with(".gz") || has_other_compression(name)) name = name.substr(0, name.rfind('.'));
  const auto is_only = [](std::string_view text, std::string_view characters) {
    return !text.empty() && text.find_first_not_of(characters) == std::string_view::npos;
  };
  const std::string current = log.filename();
  if (name.starts_with(current + '.') || name.starts_with(current + '-')) {
    if (is_only(name.substr(current.size() + 1), "0123456789-")) return true;
  }
  constexpr std::size_t kTimeBytes = 23;
  const std::string before = log.stem().string() + '-';
  const std::string after = log.extension();
  return name.size() == before.size() + kTimeBytes + after.size() && name.starts_with(before) &&
         name.ends_with(after) && is_only(name.substr(before.size(), kTimeBytes), "0123456789-T.");
}

// Returns the paths by the times of their first records, the newest first. Only those times tell
// the order of all kinds of names. Of a file and its unfinished compressed copy, it takes the file.
Result<std::map<std::string, std::string, std::greater<>>> list_older_logs(
    const std::string& path, api::RequestSearch& search, const std::function<bool()>& has_time) {
  const std::string folder = base::parent_path(path);
  const auto names = base::posix_file_system()->list(folder);
  if (!names) return cannot_read(folder, describe(names.error()));
  std::map<std::string, std::string, std::greater<>> paths;
  for (const std::string& name : *names) {
    if (!is_older_log(name, path)) continue;
    if (name.ends_with(".gz") &&
        std::ranges::binary_search(*names, name.substr(0, name.size() - 3)))
      continue;
    const std::string older = base::join_path(folder, name);
    if (has_other_compression(name)) {
      search.limit_coverage("it cannot read " + older + ": only gzip is supported");
      continue;
    }
    TRY_ASSIGN(const LogFile file, open_log_file(older));
    TRY(read_log_lines(file, older, has_time, [&](std::string_view line) {
      const std::string time = api::RequestSearch::end_time_in(line);
      if (!time.empty()) paths.emplace(time, older);
      return time.empty();
    }));
  }
  return paths;
}

// Returns false if the search needs no older files.
bool search_log_file(const std::string& path, api::RequestSearch& search,
                     const std::function<bool()>& has_time) {
  const auto file = open_log_file(path);
  const auto take = [&](std::string_view line) {
    search.take_line(line);
    return true;
  };
  const Status read = file ? read_log_lines(*file, path, has_time, take) : fail(file.error());
  if (!read) search.limit_coverage(read.error().detail);
  return search.end_file();
}

}  // namespace

// If the log is rotated meanwhile, the first file is read twice, which the search notices.
void search_log_files(const std::string& path, api::RequestSearch& search,
                      const std::function<bool()>& has_time) {
  if (!search_log_file(path, search, has_time)) return;
  const auto older = list_older_logs(path, search, has_time);
  if (!older) return search.limit_coverage(older.error().detail);
  for (const auto& [time, older_path] : *older) {
    if (!search_log_file(older_path, search, has_time)) return;
  }
}

}  // namespace etcd::member
