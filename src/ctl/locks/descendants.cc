#include "ctl/locks/descendants.h"

#include <unistd.h>

#include <filesystem>
#include <fstream>
#include <map>
#include <string>

namespace etcd::ctl {

namespace {

// Maps each process to its children.
std::map<pid_t, std::vector<pid_t>> read_process_tree() {
  std::map<pid_t, std::vector<pid_t>> children;
  std::error_code error;
  if (std::filesystem::read_symlink("/proc/self", error) != std::to_string(::getpid())) return {};
  for (std::filesystem::directory_iterator at("/proc", error), end; at != end;
       at.increment(error)) {
    const std::string name = at->path().filename();
    if (name.find_first_not_of("0123456789") != std::string::npos) continue;
    std::ifstream status(at->path() / "status");
    for (std::string line; std::getline(status, line);) {
      if (!line.starts_with("PPid:")) continue;
      children[std::stoi(line.substr(line.find(':') + 1))].push_back(std::stoi(name));
      break;
    }
  }
  return children;
}

}  // namespace

std::vector<pid_t> list_descendants() {
  auto children = read_process_tree();
  std::vector<pid_t> found = children[::getpid()];
  for (std::size_t i = 0; i < found.size(); ++i) {
    const std::vector<pid_t>& next = children[found[i]];
    found.insert(found.end(), next.begin(), next.end());
  }
  return found;
}

}  // namespace etcd::ctl
