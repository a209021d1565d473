#include "cli/help.h"

#include <algorithm>
#include <vector>

#include "base/go_text.h"

namespace etcd::cli {

namespace {

std::vector<const Command*> shown_below(const Command& parent) {
  std::vector<const Command*> commands;
  for (const Command& command : parent.commands) {
    if (!command.is_hidden) commands.push_back(&command);
  }
  std::ranges::sort(commands, {}, &Command::name);
  return commands;
}

std::string list_of(const std::vector<const Command*>& commands, std::string_view heading,
                    std::string_view group) {
  constexpr std::size_t kLeast = 11;
  std::size_t width = kLeast;
  for (const Command* command : commands) width = std::max(width, command->name().size());
  std::string text = "\n\n" + std::string(heading);
  for (const Command* command : commands) {
    if (command->group != group) continue;
    std::string name(command->name());
    name.resize(width, ' ');
    text += "\n  " + name + " " + std::string(command->summary);
  }
  return text;
}

std::string commands_text(const Program& program, const CommandPath& path) {
  const std::vector<const Command*> commands = shown_below(path.command());
  if (!path.is_root() || program.groups.empty())
    return list_of(commands, "Available Commands:", "");
  std::string text;
  for (const std::string_view group : program.groups) text += list_of(commands, group, group);
  return text;
}

std::string flags_text(std::string_view heading, const std::vector<const Flag*>& flags) {
  if (flags.empty()) return {};
  std::string lines = flag_usages(flags);
  lines.pop_back();
  return "\n\n" + std::string(heading) + "\n" + lines;
}

std::string use_line(const CommandPath& path, bool has_flags) {
  const std::string_view use = path.command().use;
  const std::string above = path.text();
  std::string line =
      above.substr(0, above.size() - path.command().name().size()) + std::string(use);
  if (has_flags && path.command().choices.empty() && line.find("[flags]") == std::string::npos)
    line += " [flags]";
  return line;
}

// The Levenshtein distance, ignoring case.
std::size_t distance(std::string_view left, std::string_view right) {
  const std::string a = base::lower_case(left), b = base::lower_case(right);
  std::vector<std::size_t> row(b.size() + 1);
  for (std::size_t j = 0; j <= b.size(); ++j) row[j] = j;
  for (std::size_t i = 1; i <= a.size(); ++i) {
    std::size_t diagonal = row[0];
    row[0] = i;
    for (std::size_t j = 1; j <= b.size(); ++j) {
      const std::size_t above = row[j];
      row[j] = a[i - 1] == b[j - 1] ? diagonal : std::min({diagonal, above, row[j - 1]}) + 1;
      diagonal = above;
    }
  }
  return row.back();
}

}  // namespace

std::string usage_text(const Program& program, const CommandPath& path) {
  const Command& command = path.command();
  bool asked = false;
  const std::string help_help = "help for " + std::string(command.name());
  const Flag help{.name = "help", .value = &asked, .help = help_help, .letter = 'h'};
  std::vector<const Flag*> own;
  if (!path.is_root() || program.shows_global_flags) {
    own = path.own_flags();
    own.push_back(&help);
  }
  std::string text = "Usage:";
  if (command.run) text += "\n  " + use_line(path, !own.empty());
  if (!command.commands.empty())
    text += "\n  " + path.text() + " [command]" + commands_text(program, path);
  text += flags_text("Flags:", own);
  text += flags_text("Global Flags:", path.inherited_flags(program.shows_global_flags));
  if (!command.commands.empty()) {
    text +=
        "\n\nUse \"" + path.text() + " [command] --help\" for more information about a command.";
  }
  return text + "\n";
}

std::string help_text(const Program& program, const CommandPath& path) {
  const Command& command = path.command();
  std::string text = usage_text(program, path);
  if (program.describes_commands || !command.description.empty()) {
    text = std::string(command.description.empty() ? command.summary : command.description) +
           "\n\n" + text;
  }
  if (!program.help_footer.empty()) text.append(program.help_footer).append("\n");
  return text;
}

std::string suggestions(const Command& parent, std::string_view word) {
  constexpr std::size_t kFurthest = 2;
  std::string text;
  for (const Command* command : shown_below(parent)) {
    const bool is_prefix = base::lower_case(command->name()).starts_with(base::lower_case(word));
    if (!is_prefix && distance(word, command->name()) > kFurthest) continue;
    text.append("\t").append(command->name()).append("\n");
  }
  return text.empty() ? text : "\n\nDid you mean this?\n" + text;
}

}  // namespace etcd::cli
