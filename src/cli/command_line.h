// Internal to run() (command.h): finds the command that a command line names, and parses its flags.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "cli/command.h"

namespace etcd::cli {

// A command and its parents, the program's root first.
class CommandPath {
 public:
  explicit CommandPath(Command& root) : commands_{&root} {}

  void add(Command& command) { commands_.push_back(&command); }
  Command& command() const { return *commands_.back(); }
  bool is_root() const { return commands_.size() == 1; }
  bool completes_files() const;
  // "etcdctl lease grant".
  std::string text() const;

  Flag* find(std::string_view name) const;
  Flag* find(char letter) const;
  std::vector<const Flag*> own_flags() const;
  // The flags of its parents; the root's only if `with_root`.
  std::vector<const Flag*> inherited_flags(bool with_root) const;

 private:
  std::vector<Command*> commands_;
};

struct Found {
  CommandPath path;
  std::vector<std::string> words;  // without the names of the commands on the path
  std::string unknown = {};        // the first argument, if the root has no command of that name
};
// An unknown flag without '=' is assumed to take the next word as its value.
Found find_command(Command& root, std::vector<std::string> words);

struct ReadFlags {
  Arguments arguments;
  bool asks_for_help = false;
};
// Sets the flags of all commands on the path. Errors: kInvalid with pflag's text.
Result<ReadFlags> read_flags(const CommandPath& path, const std::vector<std::string>& words);

}  // namespace etcd::cli
