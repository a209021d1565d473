#include "utl/service/running_server.h"

#include <algorithm>
#include <array>
#include <cstdio>
#include <filesystem>
#include <fstream>
#include <memory>
#include <system_error>

#include "base/go_text.h"
#include "base/url.h"
#include "base/whole_number.h"
#include "utl/printing.h"

namespace etcd::utl {

namespace {

namespace fs = std::filesystem;

fs::path process_folder(int id) {
  return "/proc/" + std::to_string(id);
}

std::vector<std::string> read_process_list(int id, const char* name, char separator = '\0') {
  std::ifstream file(process_folder(id) / name);
  std::vector<std::string> items;
  for (std::string item; std::getline(file, item, separator);) items.push_back(item);
  return items;
}

// A script has its interpreter as the first argument.
bool is_member_process(int id) {
  const std::vector<std::string> args = read_process_list(id, "cmdline");
  if (args.empty()) return false;
  const std::string name = fs::path(args[0]).filename();
  const bool is_proxy = args.size() > 1 && !args[1].starts_with('-');
  return name.starts_with("etcd") && name != "etcdctl" && name != "etcdutl" && !is_proxy;
}

bool is_in_unit(int id, const std::string& unit) {
  return std::ranges::any_of(read_process_list(id, "cgroup", '\n'), [&](const std::string& line) {
    return line.ends_with(".slice/" + unit);
  });
}

}  // namespace

std::vector<int> find_server_processes(const std::string& unit) {
  std::vector<int> ids;
  std::error_code error;
  for (const fs::directory_entry& entry : fs::directory_iterator("/proc", error)) {
    const auto id = base::whole_number<int>(entry.path().filename().string());
    if (id && is_member_process(*id) && (unit.empty() || is_in_unit(*id, unit))) ids.push_back(*id);
  }
  return ids;
}

Result<ServerProcess> read_server_process(int id) {
  const std::string name = "process " + std::to_string(id);
  if (!is_member_process(id)) return fail(Errc::kInvalid, name + " is not a member of etcd");
  const fs::path folder = process_folder(id);
  std::error_code error;
  const fs::path working_folder = fs::read_symlink(folder / "cwd", error);
  if (error) return fail(Errc::kInvalid, "cannot read " + name + ": " + error.message());
  const bool shares_mounts =
      fs::read_symlink(folder / "ns/mnt", error) == fs::read_symlink("/proc/self/ns/mnt", error) &&
      fs::equivalent(folder / "root", "/", error);
  return ServerProcess{.args = read_process_list(id, "cmdline"),
                       .environment = read_process_list(id, "environ"),
                       .root = shares_mounts ? "" : (folder / "root").string(),
                       .working_folder = working_folder.string()};
}

std::vector<std::string> ask_systemd_for_files(const std::string& unit) {
  std::error_code error;
  if (!fs::is_directory("/run/systemd/system", error)) return {};  // See sd_booted(3).
  const std::string command =
      "systemctl show -p LoadState -p FragmentPath -p DropInPaths -- " + shell_word(unit) + " 2>&1";
  // NOLINTNEXTLINE(cert-env33-c,bugprone-command-processor): the only argument is quoted
  const std::unique_ptr<std::FILE, int (*)(std::FILE*)> pipe(::popen(command.c_str(), "re"),
                                                             ::pclose);
  std::string text;
  for (std::array<char, 4096> part{}; pipe && std::fgets(part.data(), part.size(), pipe.get());)
    text += part.data();
  std::vector<std::string> paths;
  bool is_loaded = false;
  for (const std::string_view line : base::split(text, '\n')) {
    const std::string_view value = line.substr(line.find('=') + 1);
    is_loaded = is_loaded || line == "LoadState=loaded";
    if (line.starts_with("FragmentPath=")) paths.emplace(paths.begin(), value);
    if (!line.starts_with("DropInPaths=") || value.empty()) continue;
    for (const std::string_view path : base::split(value, ' ')) paths.emplace_back(path);
  }
  return is_loaded ? paths : std::vector<std::string>();
}

}  // namespace etcd::utl
