#include "cli/command.h"

#include <unistd.h>

#include <utility>

#include "base/url.h"
#include "cli/command_line.h"
#include "cli/completion.h"
#include "cli/help.h"
#include "cli/output.h"
#include "cli/surplus.h"

namespace etcd::cli {

namespace {

constexpr std::string_view kComplete = "__complete";

int report(const Failure& failure) {
  if (!failure.text.empty()) note("Error: " + failure.text);
  return failure.exit_status;
}

// Prints an error in the command line, followed by the usage.
int report_usage(const Program& program, const CommandPath& path, const std::string& error) {
  note("Error: " + error);
  note(usage_text(program, path));
  return kExitError;
}

std::string missing_flags(const CommandPath& path) {
  std::vector<std::string> missing;
  for (const Flag* flag : path.own_flags()) {
    if (flag->is_required && !flag->is_set) missing.emplace_back(flag->name);
  }
  return missing.empty() ? ""
                         : "required flag(s) \"" + base::join(missing, "\", \"") + "\" not set";
}

// If the command accepts only some words: the error text for any others, or empty.
std::string bad_choice(const CommandPath& path, const Arguments& arguments) {
  const auto& choices = path.command().choices;
  if (choices.empty()) return {};
  if (arguments.count() != 1)
    return "accepts 1 arg(s), received " + std::to_string(arguments.count());
  for (const std::string_view choice : choices) {
    if (choice == arguments[0]) return {};
  }
  return "invalid argument " + base::go_quote(arguments[0]) + " for " + base::go_quote(path.text());
}

int show_help(const Program& program, const CommandPath& path) {
  print(help_text(program, path));
  return 0;
}

int report_unknown(const CommandPath& path, const std::string& word) {
  note("Error: unknown command " + base::go_quote(word) + " for " + base::go_quote(path.text()) +
       suggestions(path.command(), word));
  note("Run '" + path.text() + " --help' for usage.");
  return kExitError;
}

Outcome run_help(Program& program, const Arguments& arguments) {
  const Found found = find_command(program.root, arguments.words);
  if (found.words.empty() || found.path.command().run) {
    print(help_text(program, found.path));
    return {};
  }
  note("Unknown help topic [`" + base::join(arguments.words, "` `") + "`]");
  note(usage_text(program, found.path));
  return failed(kExitError);
}

void add_help(Program& program) {
  program.root.commands.push_back(
      {.use = "help [command]",
       .counts_arguments = true,
       .summary = "Explains a command",
       .group = program.groups.empty() ? "" : program.groups.back(),
       .run = [&program](const Arguments& arguments) { return run_help(program, arguments); }});
}

int run_found(const Program& program, const Found& found) {
  const Command& command = found.path.command();
  auto read = read_flags(found.path, found.words);
  if (!read) return report_usage(program, found.path, read.error().detail);
  if (!command.run && read->arguments.count() > 0)
    return report_unknown(found.path, read->arguments[0]);
  if (read->asks_for_help || !command.run) return show_help(program, found.path);
  std::string error = bad_choice(found.path, read->arguments);
  if (error.empty()) error = missing_flags(found.path);
  if (!error.empty()) return report_usage(program, found.path, error);
  if (const Status used = refuse_surplus(found.path, read->arguments); !used)
    return report({kExitBadArguments, used.error().detail});
  const Outcome done = command.run(read->arguments);
  return done ? 0 : report(done.error());
}

int run_words(Program& program, std::vector<std::string> words) {
  if (!words.empty() && words[0] == kComplete) {
    words.erase(words.begin());
    print(complete(program, words));
    return 0;
  }
  const Found found = find_command(program.root, std::move(words));
  return found.unknown.empty() ? run_found(program, found)
                               : report_unknown(found.path, found.unknown);
}

}  // namespace

Result<Arguments> read_flags(Command& command, const std::vector<std::string>& words) {
  const CommandPath path(command);
  TRY_ASSIGN(ReadFlags read, read_flags(path, words));
  TRY(refuse_surplus(path, read.arguments));
  return std::move(read.arguments);
}

int run(Program& program, std::vector<std::string> words) {
  add_help(program);
  const int status = run_words(program, std::move(words));
  const Outcome flushed = flush();
  return flushed || status != 0 ? status : report(flushed.error());
}

}  // namespace etcd::cli
