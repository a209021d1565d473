#include "cli/completion.h"

#include <algorithm>
#include <utility>

#include "cli/command_line.h"
#include "cli/output.h"

namespace etcd::cli {

namespace {

constexpr std::string_view kNoFiles = ":4\n";
constexpr std::string_view kFiles = ":0\n";

// TOOL is replaced by the tool's name. Bash splits words at '=', so its script joins them again.
constexpr std::string_view kBash = R"(# bash completion for TOOL
_TOOL_complete() {
  local -a words=()
  local i word line joins=0 answer
  for ((i = 1; i <= COMP_CWORD; i++)); do
    word=${COMP_WORDS[i]}
    if [[ $word == "=" && ${#words[@]} -gt 0 ]]; then
      words[${#words[@]}-1]+="="
      joins=1
    elif ((joins)); then
      words[${#words[@]}-1]+=$word
      joins=0
    else
      words+=("$word")
    fi
  done
  COMPREPLY=()
  answer=$("${COMP_WORDS[0]}" __complete "${words[@]}" 2>/dev/null) || return
  while IFS= read -r line; do
    case $line in
      :4) compopt +o default 2>/dev/null ;;
      :*) ;;
      *) COMPREPLY+=("${line%%$'\t'*}") ;;
    esac
  done <<<"$answer"
}
complete -o default -F _TOOL_complete TOOL
)";

constexpr std::string_view kZsh = R"(#compdef TOOL
_TOOL() {
  local -a choices
  local line files=1
  for line in "${(@f)$("${words[1]}" __complete "${(@)words[2,CURRENT]}" 2>/dev/null)}"; do
    case $line in
      :4) files=0 ;;
      :*) ;;
      *) choices+=("${${line//:/\\:}/$'\t'/:}") ;;
    esac
  done
  compset -P '*='
  ((${#choices})) && _describe 'choice' choices
  ((files)) && _files
}
if [ "$funcstack[1]" = "_TOOL" ]; then
  _TOOL "$@"
else
  compdef _TOOL TOOL
fi
)";

constexpr std::string_view kFish = R"(# fish completion for TOOL
function __TOOL_complete
  set -l words (commandline -opc) (commandline -ct)
  for line in ($words[1] __complete $words[2..-1] 2>/dev/null)
    switch $line
      case ':4'
      case ':*'
        __fish_complete_path (commandline -ct)
      case '*'
        echo $line
    end
  end
end
complete -c TOOL -f -a '(__TOOL_complete)'
)";

constexpr std::string_view kPowerShell = R"(# PowerShell completion for TOOL
Register-ArgumentCompleter -Native -CommandName 'TOOL' -ScriptBlock {
  param($last, $line, $cursor)
  $words = @($line.CommandElements | Select-Object -Skip 1 | ForEach-Object { "$_" })
  if ($last -eq '') { $words += '""' }
  & 'TOOL' __complete @words 2>$null | Where-Object { $_ -notmatch '^:' } | ForEach-Object {
    $word, $meaning = $_ -split "`t", 2
    if (-not $meaning) { $meaning = $word }
    [System.Management.Automation.CompletionResult]::new($word, $word, 'ParameterValue', $meaning)
  }
}
)";

std::string_view script_for(std::string_view shell) {
  if (shell == "bash") return kBash;
  if (shell == "zsh") return kZsh;
  return shell == "fish" ? kFish : kPowerShell;
}

std::string with_tool(std::string_view script, std::string_view tool) {
  std::string text(script);
  constexpr std::string_view kTool = "TOOL";
  for (std::size_t at = 0; (at = text.find(kTool, at)) != std::string::npos; at += tool.size()) {
    text.replace(at, kTool.size(), tool);
  }
  return text;
}

std::string choice(std::string_view word, std::string_view meaning) {
  std::string line(word);
  if (!meaning.empty()) line.append("\t").append(meaning);
  std::erase(line, '`');
  return line + "\n";
}

std::string matching(const std::vector<std::string_view>& words, std::string_view begin) {
  std::string lines;
  for (const std::string_view word : words) {
    if (word.starts_with(begin)) lines += choice(word, "");
  }
  return lines;
}

std::string complete_flag_name(const CommandPath& path, std::string_view begin) {
  std::vector<const Flag*> flags = path.inherited_flags(true);
  const std::vector<const Flag*> own = path.own_flags();
  flags.insert(flags.end(), own.begin(), own.end());
  std::ranges::sort(flags, {}, &Flag::name);
  std::string lines;
  for (const Flag* flag : flags) {
    const std::string name = "--" + std::string(flag->name);
    const bool is_list = std::holds_alternative<std::vector<std::string>*>(flag->value);
    if (name.starts_with(begin) && (!flag->is_set || is_list)) lines += choice(name, flag->help);
  }
  return lines.append(kNoFiles);
}

// Returns the flag whose value `last` is, or null, and removes the flag's name from `last`.
const Flag* flag_of_value(const CommandPath& path, const std::vector<std::string>& before,
                          std::string_view& last) {
  std::string_view name = before.empty() ? "" : std::string_view(before.back());
  const std::size_t sign = last.find('=');
  const bool holds_value = last.starts_with('-') && sign != std::string_view::npos;
  if (holds_value) {
    name = last.substr(0, sign);
    last.remove_prefix(sign + 1);
  }
  if (name.size() < 2 || name[0] != '-') return nullptr;
  const Flag* const flag = name[1] == '-' ? path.find(name.substr(2)) : path.find(name.back());
  return flag != nullptr && (holds_value || !is_switch(*flag)) ? flag : nullptr;
}

std::string complete_word(const CommandPath& path, std::string_view begin) {
  const Command& command = path.command();
  std::string lines = matching(command.choices, begin);
  for (const Command& below : command.commands) {
    if (!below.is_hidden && below.name().starts_with(begin))
      lines += choice(below.name(), below.summary);
  }
  const bool is_free = command.commands.empty() && command.choices.empty();
  return lines.append(is_free && path.completes_files() ? kFiles : kNoFiles);
}

}  // namespace

Command completion_command(std::string tool) {
  Command command{.use = "completion [bash|zsh|fish|powershell]",
                  .summary = "Prints a script that completes command lines in a shell"};
  command.choices = {"bash", "zsh", "fish", "powershell"};
  command.run = [tool = std::move(tool)](const Arguments& arguments) -> Outcome {
    print(with_tool(script_for(arguments[0]), tool));
    return {};
  };
  return command;
}

std::string complete(const Program& program, const std::vector<std::string>& words) {
  if (words.empty()) return std::string(kFiles);
  const bool is_help = words.size() > 1 && words[0] == "help";  // followed by a command's name
  // This sets the variables of flags, which is harmless: the process exits after the completion.
  Command root = program.root;
  Found found = find_command(root, {words.begin() + (is_help ? 1 : 0), words.end() - 1});
  if (!found.unknown.empty()) return std::string(kFiles);
  std::string_view last = words.back();
  const Flag* const flag = flag_of_value(found.path, found.words, last);
  if (flag != nullptr)
    return matching(flag->choices, last).append(flag->choices.empty() ? kFiles : kNoFiles);
  const auto read = read_flags(found.path, found.words);
  if (last.starts_with('-')) return complete_flag_name(found.path, last);
  if (!read || read->arguments.count() > 0)
    return std::string(found.path.completes_files() ? kFiles : kNoFiles);
  return complete_word(found.path, last);
}

}  // namespace etcd::cli
