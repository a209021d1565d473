// Command: one command of a tool, with its flags and subcommands. run() parses a command line and
// executes the command that it names.
//
// Command lines follow the rules of Go's cobra package, which etcd's tools use: flags and arguments
// stand in any order, a command's flags may precede its name, any unique prefix of a name is
// accepted, and unknown names get suggestions. Texts, streams and exit statuses are the same, too,
// except that an unknown subcommand and a surplus argument are errors.
#pragma once

#include <cstddef>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "cli/failure.h"
#include "cli/flag.h"

namespace etcd::cli {

// The words of a command line that are neither flags nor the command's name.
struct Arguments {
  std::vector<std::string> words = {};
  std::optional<std::size_t> before_dashes = {};  // number of words before "--", if there is one

  std::size_t count() const { return words.size(); }
  const std::string& operator[](std::size_t i) const { return words[i]; }
};

struct Command {
  // As "get [options] <key> [range_end]". The first word is the name. More arguments than this line
  // shows are refused, unless it has "...".
  std::string_view use;
  bool counts_arguments = false;  // `run` refuses them instead, to keep etcd's text.
  std::string_view summary;
  std::string_view description = {};  // replaces the summary in the command's own help
  std::string_view group = {};        // one of Program::groups
  std::vector<Flag> flags = {};       // its subcommands accept them, too
  std::vector<Command> commands = {};
  std::function<Outcome(const Arguments&)> run = {};  // empty: prints the command's help
  std::vector<std::string_view> choices = {};         // values of its one argument; empty: any
  bool is_hidden = false;       // Help omits it, and only its full name selects it.
  bool completes_files = true;  // False applies to its subcommands, too.

  std::string_view name() const { return use.substr(0, use.find(' ')); }
};

struct Program {
  Command root;                               // every command accepts its flags
  std::vector<std::string_view> groups = {};  // headings of the root's help, in order
  std::string_view help_footer = {};          // a line below each help text
  bool describes_commands = true;             // false: no summary stands in for a description
  bool shows_global_flags = true;             // in each help text
};

// Executes the command line `words` (without the program's name), prints errors and help, and
// returns the exit status. Also handles `help` and `__complete` (see completion.h).
int run(Program& program, std::vector<std::string> words);

// Parses `words` as flags and arguments of `command` alone: for the requests within a txn and for
// the lines of `watch -i`. Errors: kInvalid with pflag's text, or for a surplus argument.
Result<Arguments> read_flags(Command& command, const std::vector<std::string>& words);

}  // namespace etcd::cli
