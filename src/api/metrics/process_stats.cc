#include "api/metrics/process_stats.h"

#include <dirent.h>
#include <sys/resource.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <fstream>
#include <string>
#include <string_view>

#include "base/whole_number.h"

namespace etcd::api {

namespace {

double limit_of(int resource) {
  rlimit limit{};
  if (getrlimit(static_cast<__rlimit_resource>(resource), &limit) != 0) return 0;
  return static_cast<double>(limit.rlim_cur);
}

// Files in /proc have no size.
std::string read_text(const char* path) {
  std::ifstream file(path);
  std::string text;
  std::array<char, 8192> piece{};
  while (file) {
    file.read(piece.data(), piece.size());
    text.append(piece.data(), static_cast<std::size_t>(file.gcount()));
  }
  return text;
}

// Takes the first word off `text`.
std::string_view take_word(std::string_view& text) {
  const std::string_view word = text.substr(0, text.find_first_of(" \n"));
  text.remove_prefix(std::min(word.size() + 1, text.size()));
  return word;
}

double number_in(std::string_view word) {
  return static_cast<double>(base::whole_number<std::uint64_t>(word).value_or(0));
}

// What follows the first `mark` in the text; empty if it has none.
std::string_view behind(std::string_view text, std::string_view mark) {
  const std::size_t at = text.find(mark);
  return at == text.npos ? std::string_view() : text.substr(at + mark.size());
}

double boot_unix_seconds() {
  const std::string text = read_text("/proc/stat");
  std::string_view rest = behind(text, "\nbtime ");
  return number_in(take_word(rest));
}

void read_times_and_memory(ProcessStats& stats) {
  const std::string text = read_text("/proc/self/stat");
  // The second field, the program's name, may hold spaces.
  const std::size_t name_end = text.rfind(") ");
  if (name_end == text.npos) return;
  std::string_view rest = std::string_view(text).substr(name_end + 2);
  std::array<double, 25> field{};  // with the numbers of proc(5)
  for (std::size_t i = 3; i < field.size(); ++i) field[i] = number_in(take_word(rest));
  const double ticks = static_cast<double>(sysconf(_SC_CLK_TCK));
  stats.cpu_seconds = (field[14] + field[15]) / ticks;
  stats.start_unix_seconds = boot_unix_seconds() + field[22] / ticks;
  stats.virtual_bytes = field[23];
  stats.resident_bytes = field[24] * static_cast<double>(sysconf(_SC_PAGESIZE));
}

double count_descriptors() {
  DIR* folder = opendir("/proc/self/fd");
  if (folder == nullptr) return 0;
  double count = 0;
  while (readdir(folder) != nullptr) ++count;
  closedir(folder);
  return count - 3;  // ".", "..", and the folder itself
}

// IpExt has a line of names and a line of numbers.
void read_network(ProcessStats& stats) {
  constexpr std::string_view kMark = "\nIpExt: ";
  const std::string text = read_text("/proc/self/net/netstat");
  std::string_view names = behind(text, kMark);
  std::string_view numbers = behind(names, kMark);
  names = names.substr(0, names.find('\n'));
  while (!names.empty()) {
    const std::string_view name = take_word(names);
    const double number = number_in(take_word(numbers));
    if (name == "InOctets") stats.received_bytes = number;
    if (name == "OutOctets") stats.sent_bytes = number;
  }
}

}  // namespace

ProcessStats read_process_stats() {
  ProcessStats stats;
  read_times_and_memory(stats);
  stats.virtual_limit_bytes = limit_of(RLIMIT_AS);
  stats.descriptor_limit = limit_of(RLIMIT_NOFILE);
  stats.open_descriptors = count_descriptors();
  read_network(stats);
  return stats;
}

}  // namespace etcd::api
