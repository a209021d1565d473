#include "cli/environment.h"

#include <unistd.h>

#include <algorithm>
#include <cstdlib>

#include "base/clock.h"
#include "base/log.h"

namespace etcd::cli {

namespace {

void set_from(const std::string& variable, Flag& flag, base::Logger& logger) {
  const char* const text = std::getenv(variable.c_str());
  if (flag.is_set || text == nullptr || *text == '\0') return;
  const Status done = set_value(flag, text);
  if (done) return;
  logger.warn("ignoring an environment variable whose value is invalid",
              {{"environment-variable", variable}, {"error", done.error().detail}});
}

}  // namespace

std::string variable_name(std::string_view prefix, std::string_view flag) {
  std::string name(prefix);
  name += '_';
  for (const char c : flag)
    name += c == '-' ? '_' : c >= 'a' && c <= 'z' ? static_cast<char>(c - 'a' + 'A') : c;
  return name;
}

std::string password_in_variable(std::string value) {
  value.erase(value.find_last_not_of("\r\n") + 1);
  return value;
}

void read_environment(std::string_view prefix, std::vector<Flag>& flags,
                      const std::vector<std::string_view>& known) {
  base::Logger logger(base::fd_log_sink(STDERR_FILENO), base::LogLevel::kWarn,
                      base::LogFormat::kJson, base::system_clock());
  std::vector<std::string> names(known.begin(), known.end());
  for (Flag& flag : flags) {
    names.push_back(variable_name(prefix, flag.name));
    set_from(names.back(), flag, logger);
  }
  for (char** at = ::environ; *at != nullptr; ++at) {
    const std::string_view variable = *at;
    const std::string name(variable.substr(0, variable.find('=')));
    if (!name.starts_with(std::string(prefix) + "_") ||
        std::ranges::find(names, name) != names.end())
      continue;
    logger.warn("unrecognized environment variable", {{"environment-variable", variable}});
  }
}

}  // namespace etcd::cli
