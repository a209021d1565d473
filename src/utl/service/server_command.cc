#include "utl/service/server_command.h"

#include <algorithm>
#include <array>
#include <string>
#include <string_view>
#include <vector>

namespace etcd::utl {

namespace {

// They change neither the arguments nor the variables, nor what a path means.
constexpr std::array<std::string_view, 5> kPlainWrappers = {"chrt", "ionice", "nice", "numactl",
                                                            "taskset"};

// systemd's prefixes "-", "+" and "!" change nothing here.
std::string without_unit_prefix(const std::string& program) {
  return program.substr(std::min(program.find_first_not_of("-+!"), program.size()));
}

std::string program_name(const std::string& program) {
  return program.substr(program.rfind('/') + 1);
}

bool is_variable_assignment(const std::string& word) {
  const std::size_t equals = word.find('=');
  return equals != std::string::npos && equals > 0 && word.find_first_of("/- ") > equals;
}

// A shell must have nothing to do but to split the words. Only Go's own variables may be computed.
Result<std::vector<std::string>> words_of_shell(const std::string& line) {
  TRY_ASSIGN(std::vector<std::string> words, unit_words(line));
  std::erase_if(words, [](const std::string& word) {
    return word == "GOMAXPROCS=$(nproc)" || word == "exec";
  });
  const auto is_special = [](const std::string& word) {
    return word.find_first_of("$`;&|<>(){}*?[~#\\") != std::string::npos;
  };
  if (std::ranges::any_of(words, is_special))
    return fail(Errc::kInvalid, "only a shell can resolve its command");
  return words;
}

// Returns false if the command begins with no wrapper.
Result<bool> remove_wrapper(ServiceUnit& unit) {
  std::vector<std::string>& args = unit.args;
  const std::string name = program_name(args.front());
  if ((name == "sh" || name == "bash") && args.size() == 3 && args[1] == "-c") {
    TRY_ASSIGN(args, words_of_shell(args[2]));
    args.insert(args.begin(), "env");
    return true;
  }
  auto program = args.begin() + 1;
  if (name == "env") {
    for (; program != args.end() && is_variable_assignment(*program); ++program) {
      const std::size_t equals = program->find('=');
      unit.variables[program->substr(0, equals)] = program->substr(equals + 1);
    }
  } else if (std::ranges::count(kPlainWrappers, name) > 0) {
    program = std::find_if(program, args.end(), [](const std::string& word) {
      return word.starts_with('/') || word.starts_with("etcd") || word == "env";
    });
  } else {
    return false;
  }
  if (program == args.end()) return fail(Errc::kInvalid, name + " starts no program");
  args.erase(args.begin(), program);
  return true;
}

// A program that is not on this host can only be judged by its name.
bool is_server_program(base::FileSystem& files, const std::string& program) {
  const std::string name = program_name(program);
  if (!name.starts_with("etcd") || name == "etcdctl" || name == "etcdutl") return false;
  const std::string installed = "/usr/local/bin/" + name;
  const auto file = files.open(name != program           ? program
                               : files.exists(installed) ? installed
                                                         : "/usr/bin/" + name,
                               base::OpenMode::kRead);
  if (!file) return name == "etcd";
  std::array<char, 4> magic{};
  return (*file)->pread(0, magic.data(), magic.size()) &&
         std::string_view(magic.data(), magic.size()) == "\177ELF";
}

}  // namespace

Status unwrap_server_command(base::FileSystem& files, ServiceUnit& unit) {
  unit.args.front() = without_unit_prefix(unit.args.front());
  for (bool has_removed = true; has_removed;) {
    TRY_ASSIGN(has_removed, remove_wrapper(unit));
  }
  if (is_server_program(files, unit.args.front())) return {};
  return fail(Errc::kInvalid, "it starts " + unit.args.front() + ", not etcd's own program");
}

}  // namespace etcd::utl
