#include "utl/service/service_unit.h"

#include <algorithm>
#include <cctype>
#include <map>
#include <string_view>
#include <utility>

#include "base/go_text.h"
#include "base/url.h"
#include "utl/service/settings_text.h"

namespace etcd::utl {

namespace {

using UnitWords = std::vector<std::string>;

// Of two files with one name, that in the earlier folder counts.
UnitWords unit_folders() {
  return {"/etc/systemd/system", "/run/systemd/system", "/usr/local/lib/systemd/system",
          "/usr/lib/systemd/system", "/lib/systemd/system"};
}

// "etcd@main.service" is made from the file "etcd@.service".
std::string template_of(const std::string& name) {
  const std::size_t at = name.find('@');
  return at == std::string::npos ? name : name.substr(0, at) + "@.service";
}

Result<std::string> find_unit(base::FileSystem& files, const std::string& name) {
  for (const std::string& file : {name, template_of(name)}) {
    for (const std::string& folder : unit_folders()) {
      const std::string path = base::join_path(folder, file);
      // A masked unit is a link to /dev/null, and starts as the next file says once it is unmasked.
      if (files.file_size(path).value_or(0) > 0) return path;
    }
  }
  return fail(Errc::kNotExist, "systemd's folders have no such unit");
}

// The unit's file and then its drop-ins, in the order in which they apply.
Result<UnitWords> unit_files(base::FileSystem& files, const std::string& unit,
                             const std::string& name) {
  TRY_ASSIGN(const std::string path, unit == name ? find_unit(files, name) : unit);
  UnitWords folders = unit_folders();
  folders.push_back(base::parent_path(path));
  std::map<std::string, std::string> drop_ins;
  for (const std::string& owner : {name, template_of(name), std::string("service")}) {
    for (const std::string& folder : folders) {
      const std::string below = base::join_path(folder, owner + ".d");
      if (!files.exists(below)) continue;
      TRY_ASSIGN(const UnitWords names, files.list(below));
      for (const std::string& one : names) {
        if (one.ends_with(".conf")) drop_ins.emplace(one, base::join_path(below, one));
      }
    }
  }
  UnitWords paths = {path};
  for (const auto& drop_in : drop_ins) paths.push_back(drop_in.second);
  return paths;
}

// Without comments; a backslash at the end joins a line with the next.
UnitWords logical_lines(std::string_view text) {
  UnitWords lines(1);
  for (const std::string_view raw : base::split(text, '\n')) {
    const std::string_view line = base::trimmed(raw);
    if (line.starts_with('#') || line.starts_with(';')) continue;
    lines.back() += line;
    if (line.ends_with('\\')) {
      lines.back().back() = ' ';
    } else {
      lines.emplace_back();
    }
  }
  return lines;
}

// Replaces ${NAME} and $$. systemd has variables of its own, so an unknown one may not be empty.
Result<std::string> with_variables(std::string_view word, const Variables& variables) {
  std::string replaced;
  while (!word.empty()) {
    const std::size_t end = word.starts_with("${") ? word.find('}') : std::string_view::npos;
    if (end == std::string_view::npos) {
      replaced += word.front();
      word.remove_prefix(word.starts_with("$$") ? 2 : 1);
      continue;
    }
    const auto found = variables.find(word.substr(2, end - 2));
    if (found == variables.end())
      return fail(Errc::kInvalid, "the unit does not set " + std::string(word.substr(0, end + 1)));
    replaced += found->second;
    word.remove_prefix(end + 1);
  }
  return replaced;
}

class UnitReader {
 public:
  UnitReader(base::FileSystem& files, const std::string& unit, const std::string& host_name)
      : files_(files), unit_(unit), name_(unit.substr(unit.rfind('/') + 1)) {
    const std::string prefix = name_.substr(0, name_.rfind('.'));
    const std::size_t at = std::min(prefix.find('@'), prefix.size());
    specifiers_ = {{'H', host_name},
                   {'l', host_name.substr(0, host_name.find('.'))},
                   {'n', name_},
                   {'N', prefix},
                   {'p', prefix.substr(0, at)},
                   {'d', "/run/credentials/" + name_},
                   {'C', "/var/cache"},
                   {'E', "/etc"},
                   {'L', "/var/log"},
                   {'S', "/var/lib"},
                   {'t', "/run"},
                   {'%', "%"}};
    if (at + 1 < prefix.size()) specifiers_['i'] = prefix.substr(at + 1);
    if (const auto id = read_settings_text(files_, "/etc/machine-id"); id && id->size() > 1)
      specifiers_['m'] = base::trimmed(id->substr(0, id->find('\n')));
  }

  Result<ServiceUnit> run(UnitWords paths) {
    if (paths.empty()) {
      TRY_ASSIGN(paths, unit_files(files_, unit_, name_));
    }
    for (const std::string& path : paths) TRY(read_unit_file(path));
    TRY(check_paths_are_the_hosts());
    TRY(read_state_directory());
    TRY(read_environment());
    TRY(read_environment_files());
    TRY(read_command());
    TRY_ASSIGN(const UnitWords users, values_of("User"));
    if (!users.empty()) service_.user = users.back();
    TRY_ASSIGN(const UnitWords folders, values_of("WorkingDirectory"));
    if (!folders.empty())
      service_.working_folder = folders.back().substr(folders.back().starts_with('-') ? 1 : 0);
    return std::move(service_);
  }

 private:
  Status read_unit_file(const std::string& path) {
    TRY_ASSIGN(const std::string text, read_settings_text(files_, path));
    bool is_in_service = false;
    for (const std::string_view line : logical_lines(text)) {
      if (line.starts_with('[')) is_in_service = line == "[Service]";
      const std::size_t equals = line.find('=');
      if (!is_in_service || equals == std::string_view::npos) continue;
      UnitWords& values = settings_[std::string(base::trimmed(line.substr(0, equals)))];
      values.emplace_back(base::trimmed(line.substr(equals + 1)));
      if (values.back().empty()) values.clear();
    }
    return {};
  }

  // With specifiers replaced. As in systemd, a '%' before other characters than letters stays.
  Result<UnitWords> values_of(const std::string& setting) {
    UnitWords values = settings_[setting];
    for (std::string& value : values) {
      for (std::size_t at = 0; (at = value.find('%', at)) < value.size() - 1;) {
        const char letter = value[at + 1];
        if (const auto found = specifiers_.find(letter); found != specifiers_.end()) {
          value.replace(at, 2, found->second);
          at += found->second.size();
        } else if (std::isalpha(static_cast<unsigned char>(letter)) != 0) {
          return fail(Errc::kInvalid, "only systemd can resolve %" + std::string(1, letter) +
                                          " in " + setting + "=");
        } else {
          ++at;
        }
      }
    }
    return values;
  }

  // A mount has the form SOURCE[:DESTINATION[:OPTIONS]]. A path that is bound to itself is
  // harmless.
  Status check_paths_are_the_hosts() {
    const auto refuse = [](const std::string& setting) {
      return fail(Errc::kInvalid, setting + "= gives the server other paths than this host has");
    };
    for (const char* const setting : {"RootDirectory", "RootImage", "MountImages"}) {
      if (!settings_[setting].empty()) return refuse(setting);
    }
    for (const char* const setting : {"BindPaths", "BindReadOnlyPaths"}) {
      TRY_ASSIGN(const UnitWords mounts, unit_words(base::join(settings_[setting], " ")));
      for (const std::string_view mount : mounts) {
        const auto parts = base::split(mount.substr(mount.starts_with('-') ? 1 : 0), ':');
        if (parts.size() > 1 && parts[0] != parts[1]) return refuse(setting);
      }
    }
    return {};
  }

  // With several directories, the variable is a list, which no flag takes.
  Status read_state_directory() {
    TRY_ASSIGN(const UnitWords values, values_of("StateDirectory"));
    if (values.size() == 1 && values.front().find_first_of(" :\"'") == std::string::npos)
      service_.variables["STATE_DIRECTORY"] = "/var/lib/" + values.front();
    return {};
  }

  Status read_environment() {
    TRY_ASSIGN(const UnitWords lines, values_of("Environment"));
    for (const std::string& line : lines) {
      TRY_ASSIGN(const UnitWords words, unit_words(line));
      for (const std::string& word : words) {
        if (const std::size_t equals = word.find('='); equals != std::string::npos)
          service_.variables[word.substr(0, equals)] = word.substr(equals + 1);
      }
    }
    return {};
  }

  Status read_environment_files() {
    TRY_ASSIGN(const UnitWords values, values_of("EnvironmentFile"));
    for (const std::string& value : values) {
      const bool is_optional = value.starts_with('-');
      const std::string path = value.substr(is_optional ? 1 : 0);
      if (path.find_first_of("*?[") != std::string::npos)
        return fail(Errc::kInvalid, "only systemd can resolve " + path);
      const auto text = read_settings_text(files_, path);
      if (!text && is_optional && text.error().code == Errc::kNotExist) continue;
      if (!text) return fail(text.error());
      const Status read = read_variables(*text, VariablesSyntax::kSystemd, service_.variables);
      if (!read) return fail(Errc::kInvalid, path + ": " + read.error().detail);
    }
    return {};
  }

  Status read_command() {
    TRY_ASSIGN(const UnitWords commands, values_of("ExecStart"));
    if (commands.size() != 1) return fail(Errc::kInvalid, "expected one ExecStart=");
    TRY_ASSIGN(const UnitWords words, unit_words(commands.front()));
    for (const std::string& word : words) {
      if (word.size() < 2 || word[0] != '$' || word[1] == '{' || word[1] == '$') {
        TRY_ASSIGN(service_.args.emplace_back(), with_variables(word, service_.variables));
      } else if (const auto found = service_.variables.find(word.substr(1));
                 found != service_.variables.end()) {
        TRY_ASSIGN(const UnitWords more, unit_words(found->second));
        service_.args.insert(service_.args.end(), more.begin(), more.end());
      } else if (word.ends_with("_DIRECTORY")) {
        return fail(Errc::kInvalid, "only systemd can resolve " + word);
      }
    }
    if (service_.args.empty()) return fail(Errc::kInvalid, "ExecStart= names no program");
    return {};
  }

  base::FileSystem& files_;
  const std::string& unit_;
  const std::string name_;
  std::map<char, std::string> specifiers_;
  std::map<std::string, UnitWords> settings_;  // of [Service]; an empty value resets one
  ServiceUnit service_;
};

}  // namespace

Result<UnitWords> unit_words(std::string_view text) {
  UnitWords words;
  char quote = 0;
  bool is_in_word = false;
  for (std::size_t i = 0; i < text.size(); ++i) {
    const char c = text[i];
    if (quote == 0 && (c == ' ' || c == '\t')) {
      is_in_word = false;
      continue;
    }
    if (!std::exchange(is_in_word, true)) words.emplace_back();
    if (c == '\\' && text.find_first_of("\\\"' ", i + 1) == i + 1) {
      words.back() += text[++i];
    } else if (quote == 0 ? c == '"' || c == '\'' : c == quote) {
      quote = quote == 0 ? c : '\0';
    } else {
      words.back() += c;
    }
  }
  if (quote != 0) return fail(Errc::kInvalid, "a quote is not closed");
  return words;
}

Result<ServiceUnit> read_service_unit(base::FileSystem& files, const std::string& unit,
                                      const std::string& host_name, const UnitWords& paths) {
  return UnitReader(files, unit, host_name).run(paths);
}

}  // namespace etcd::utl
