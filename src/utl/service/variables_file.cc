#include "utl/service/variables_file.h"

#include <algorithm>
#include <optional>

#include "base/go_text.h"
#include "base/url.h"

namespace etcd::utl {

namespace {

constexpr std::string_view kBlanks = " \t";
constexpr std::string_view kNameCharacters =
    "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789_";

bool is_comment_or_empty(std::string_view line) {
  line = base::trimmed(line);
  const bool is_heading = line.starts_with('[') && line.ends_with(']');  // systemd skips it.
  return line.empty() || line.front() == '#' || line.front() == ';' || is_heading;
}

// A line such as `set -a` or `set +o allexport` changes no value.
bool has_no_effect(std::string_view line) {
  const std::string_view command = base::trimmed(line.substr(0, line.find('#')));
  const bool sets_options = (command.starts_with("set -") || command.starts_with("set +")) &&
                            command.find_first_of(";&|=$`") == std::string_view::npos;
  return sets_options || is_comment_or_empty(line);
}

// The name before the '=' of `line`, if it is an assignment.
std::optional<std::string_view> assigned_name(std::string_view line, VariablesSyntax syntax) {
  const std::size_t equals = line.find('=');
  if (equals == std::string_view::npos) return std::nullopt;
  std::string_view name = base::trimmed(line.substr(0, equals));
  constexpr std::string_view kExport = "export";
  if (syntax == VariablesSyntax::kShell && name.substr(0, name.find_first_of(kBlanks)) == kExport)
    name = base::trimmed(name.substr(kExport.size()));
  if (name.empty() || name.find_first_not_of(kNameCharacters) != std::string_view::npos)
    return std::nullopt;
  return name;
}

class VariablesReader {
 public:
  VariablesReader(std::string_view text, VariablesSyntax syntax, Variables& variables)
      : text_(text), left_(text), syntax_(syntax), variables_(variables) {}

  Status run() {
    while (!left_.empty()) {
      const std::string_view line = left_.substr(0, left_.find('\n'));
      if (const auto name = assigned_name(line, syntax_)) {
        left_.remove_prefix(line.find('=') + 1);
        const auto value = take_value();
        if (!value) return refuse(line, "a quote is not closed");
        variables_[std::string(*name)] = *value;
      } else if (is_shell() && !has_no_effect(line)) {
        return refuse(line, "expected NAME=value");
      }
      left_.remove_prefix(std::min(left_.find('\n'), left_.size() - 1) + 1);
    }
    return {};
  }

 private:
  bool is_shell() const { return syntax_ == VariablesSyntax::kShell; }

  Status refuse(std::string_view line, const std::string& reason) const {
    const auto number =
        std::count(text_.begin(), text_.begin() + (line.data() - text_.data()), '\n') + 1;
    return fail(Errc::kInvalid, "line " + std::to_string(number) + ": " + reason);
  }

  char take() {
    const char c = left_.front();
    left_.remove_prefix(1);
    return c;
  }

  // Stops before the end of the line, or before a comment.
  std::optional<std::string> take_value() {
    std::string value;
    std::string blanks;    // count only within the value
    bool is_bare = false;  // systemd takes quotes after bare text literally
    while (!left_.empty() && left_.front() != '\n') {
      const char c = take();
      if (kBlanks.find(c) != std::string_view::npos) {
        blanks += c;
        continue;
      }
      if (c == '#' && is_shell() && !blanks.empty()) break;
      if (is_bare) value += blanks;
      blanks.clear();
      if ((c == '"' || c == '\'') && (is_shell() || !is_bare)) {
        if (!take_quoted(c, value)) return std::nullopt;
      } else if (c == '\\' && !left_.empty()) {
        if (const char escaped = take(); escaped != '\n') value += escaped;
      } else {
        append(c, value);
        is_bare = true;
      }
    }
    return value;
  }

  bool take_quoted(char quote, std::string& value) {
    while (!left_.empty()) {
      const char c = take();
      if (c == quote) return true;
      if (quote == '\'') {
        value += c;
      } else if (c == '\\' && left_.find_first_of("\"\\`$\n") == 0) {
        if (const char escaped = take(); escaped != '\n') value += escaped;
      } else {
        append(c, value);
      }
    }
    return false;
  }

  // Appends `c`, or the value of the variable whose reference begins with it.
  void append(char c, std::string& value) {
    constexpr std::size_t kMaxExpandedBytes = 1 << 16;
    if (c == '$' && is_shell() && value.size() < kMaxExpandedBytes) {
      const std::size_t braces = left_.starts_with('{') ? 1 : 0;
      const std::size_t end =
          std::min(left_.find_first_not_of(kNameCharacters, braces), left_.size());
      const auto found = variables_.find(left_.substr(braces, end - braces));
      if (found != variables_.end() && (braces == 0 || left_.substr(end).starts_with('}'))) {
        value += found->second;
        left_.remove_prefix(end + braces);
        return;
      }
    }
    value += c;
  }

  const std::string_view text_;
  std::string_view left_;
  const VariablesSyntax syntax_;
  Variables& variables_;
};

}  // namespace

Status read_variables(std::string_view text, VariablesSyntax syntax, Variables& variables) {
  return VariablesReader(text, syntax, variables).run();
}

bool begins_with_assignment(std::string_view text) {
  const auto lines = base::split(text, '\n');
  const auto first = std::ranges::find_if_not(lines, has_no_effect);
  return first != lines.end() &&
         (first->starts_with("set ") || assigned_name(*first, VariablesSyntax::kShell));
}

}  // namespace etcd::utl
