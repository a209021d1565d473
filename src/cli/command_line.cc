#include "cli/command_line.h"

#include <algorithm>
#include <utility>

namespace etcd::cli {

namespace {

bool is_help(std::string_view name) {
  return name == "help";
}

// True if `word` is a flag whose value is the next word.
bool takes_next(const CommandPath& path, std::string_view word) {
  if (word.find('=') != std::string_view::npos) return false;
  if (word.starts_with("--")) {
    const Flag* flag = path.find(word.substr(2));
    return flag == nullptr ? !is_help(word.substr(2)) : !is_switch(*flag);
  }
  if (word.size() != 2) return false;
  const Flag* flag = path.find(word[1]);
  return flag == nullptr ? word[1] != 'h' : !is_switch(*flag);
}

// Index of the first word that is neither a flag nor a flag's value, or words.size().
std::size_t first_name(const CommandPath& path, const std::vector<std::string>& words) {
  for (std::size_t i = 0; i < words.size(); ++i) {
    if (words[i] == "--") break;
    if (words[i].starts_with('-')) {
      i += takes_next(path, words[i]) ? 1 : 0;
    } else if (!words[i].empty()) {
      return i;
    }
  }
  return words.size();
}

// Finds a subcommand by its name or by a unique prefix of it.
Command* find_below(Command& parent, std::string_view name) {
  Command* only = nullptr;
  int matches = 0;
  for (Command& command : parent.commands) {
    if (command.name() == name) return &command;
    if (command.is_hidden || !command.name().starts_with(name)) continue;
    only = &command;
    ++matches;
  }
  return matches == 1 ? only : nullptr;
}

class FlagReader {
 public:
  FlagReader(const CommandPath& path, const std::vector<std::string>& words)
      : path_(path), words_(words) {}

  Result<ReadFlags> read() {
    while (next_ < words_.size()) {
      const std::string& word = words_[next_++];
      if (word == "--") {
        read_.arguments.before_dashes = read_.arguments.count();
        while (next_ < words_.size()) read_.arguments.words.push_back(words_[next_++]);
      } else if (word.starts_with("--")) {
        TRY(read_long(word));
      } else if (word.starts_with('-') && word.size() > 1) {
        TRY(read_letters(word));
      } else {
        read_.arguments.words.push_back(word);
      }
    }
    return std::move(read_);
  }

 private:
  Status read_long(std::string_view word) {
    const std::string_view text = word.substr(2);
    if (text.starts_with('-') || text.starts_with('=')) {
      return fail(Errc::kInvalid, "bad flag syntax: " + std::string(word));
    }
    const std::size_t sign = text.find('=');
    const std::string name(text.substr(0, sign));
    Flag* const flag = path_.find(name);
    if (flag == nullptr && is_help(name))
      return ask_for_help(text.substr(std::min(sign, text.size())));
    if (flag == nullptr) return fail(Errc::kInvalid, "unknown flag: --" + name);
    if (sign != std::string_view::npos) return set(*flag, text.substr(sign + 1));
    if (is_switch(*flag)) return set(*flag, "true");
    if (next_ == words_.size()) return fail(Errc::kInvalid, "flag needs an argument: --" + name);
    return set(*flag, words_[next_++]);
  }

  // "-w", "-wjson", "-w=json", or several switches.
  Status read_letters(std::string_view word) {
    for (std::string_view letters = word.substr(1); !letters.empty();) {
      const auto about = [&](const char* what) {
        return fail(Errc::kInvalid,
                    std::string(what) + ": '" + letters[0] + "' in -" + std::string(letters));
      };
      Flag* const flag = path_.find(letters[0]);
      if (flag == nullptr && letters[0] == 'h') return ask_for_help({});
      if (flag == nullptr) return about("unknown shorthand flag");
      if (letters.size() > 2 && letters[1] == '=') return set(*flag, letters.substr(2));
      if (is_switch(*flag)) {
        TRY(set(*flag, "true"));
        letters.remove_prefix(1);
        continue;
      }
      if (letters.size() > 1) return set(*flag, letters.substr(1));
      if (next_ == words_.size()) return about("flag needs an argument");
      return set(*flag, words_[next_++]);
    }
    return {};
  }

  Status ask_for_help(std::string_view value) {
    if (value.empty()) value = "=true";
    Flag help{.name = "help", .value = &read_.asks_for_help, .help = "", .letter = 'h'};
    return set(help, value.substr(1));
  }

  static Status set(Flag& flag, std::string_view text) {
    const Status done = set_value(flag, text);
    if (done) return done;
    const std::string letter = flag.letter == 0 ? "" : std::string("-") + flag.letter + ", ";
    return fail(Errc::kInvalid, "invalid argument " + base::go_quote(text) + " for \"" + letter +
                                    "--" + std::string(flag.name) +
                                    "\" flag: " + done.error().detail);
  }

  const CommandPath& path_;
  const std::vector<std::string>& words_;
  std::size_t next_ = 0;
  ReadFlags read_;
};

}  // namespace

std::string CommandPath::text() const {
  std::string text;
  for (const Command* command : commands_)
    text.append(text.empty() ? "" : " ").append(command->name());
  return text;
}

bool CommandPath::completes_files() const {
  return std::ranges::all_of(commands_, &Command::completes_files);
}

Flag* CommandPath::find(std::string_view name) const {
  for (Command* command : commands_) {
    for (Flag& flag : command->flags) {
      if (flag.name == name) return &flag;
    }
  }
  return nullptr;
}

Flag* CommandPath::find(char letter) const {
  for (Command* command : commands_) {
    for (Flag& flag : command->flags) {
      if (flag.letter == letter) return &flag;
    }
  }
  return nullptr;
}

std::vector<const Flag*> CommandPath::own_flags() const {
  std::vector<const Flag*> flags;
  for (const Flag& flag : command().flags) flags.push_back(&flag);
  return flags;
}

std::vector<const Flag*> CommandPath::inherited_flags(bool with_root) const {
  std::vector<const Flag*> flags;
  for (std::size_t i = with_root ? 0 : 1; i + 1 < commands_.size(); ++i) {
    for (const Flag& flag : commands_[i]->flags) flags.push_back(&flag);
  }
  return flags;
}

Found find_command(Command& root, std::vector<std::string> words) {
  CommandPath path(root);
  for (;;) {
    const std::size_t at = first_name(path, words);
    if (at == words.size()) return {path, std::move(words)};
    Command* const next = find_below(path.command(), words[at]);
    if (next == nullptr) {
      const std::string unknown = path.is_root() ? words[at] : "";
      return {path, std::move(words), unknown};
    }
    path.add(*next);
    words.erase(words.begin() + static_cast<std::ptrdiff_t>(at));
  }
}

Result<ReadFlags> read_flags(const CommandPath& path, const std::vector<std::string>& words) {
  return FlagReader(path, words).read();
}

}  // namespace etcd::cli
