#include "config/value_file.h"

#include <cstdint>
#include <string_view>
#include <utility>

#include "base/go_text.h"
#include "base/whole_file.h"
#include "config/config_text.h"

namespace etcd::config {

namespace {

constexpr std::uint64_t kMaxValueBytes = 1 << 20;

Result<std::string> only_line(std::string text, const std::string& path) {
  if (text.find('\n') == std::string::npos) return text;
  return fail(Errc::kInvalid, path + " has several lines");
}

}  // namespace

Result<std::string> read_value_file(base::FileSystem& files, const std::string& path) {
  TRY_ASSIGN(const std::string bytes, base::read_whole_file(files, path, kMaxValueBytes));
  std::string_view rest = bytes;
  if (rest.starts_with(kByteOrderMark)) rest.remove_prefix(kByteOrderMark.size());
  if (rest.find('\0') != std::string_view::npos)
    return fail(Errc::kInvalid, path + " has a zero byte; save it as UTF-8, not as UTF-16");
  std::string text;
  for (rest = rest.substr(0, rest.find_last_not_of("\r\n") + 1); !rest.empty();
       rest.remove_prefix(1)) {
    if (!rest.starts_with("\r\n")) text += rest.front() == '\r' ? '\n' : rest.front();
  }
  return text;
}

Result<std::string> read_one_line(base::FileSystem& files, const std::string& path) {
  TRY_ASSIGN(std::string text, read_value_file(files, path));
  return only_line(std::move(text), path);
}

Result<std::string> read_flag_file(base::FileSystem& files, const std::string& path) {
  TRY_ASSIGN(const std::string text, read_value_file(files, path));
  std::string value(base::trimmed(text));
  if (value.starts_with('{')) return value;
  return only_line(std::move(value), path);
}

}  // namespace etcd::config
