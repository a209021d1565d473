// From a command line and an environment to a Config that is checked and a Logger: everything that `etcd` does before it touches its data.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "base/file.h"
#include "base/log.h"
#include "base/result.h"
#include "config/config.h"

namespace etcd::config {

struct Invocation {
  std::vector<std::string> args;         // args[0] is the program
  std::vector<std::string> environment;  // KEY=value
  Result<std::string> default_host;      // see default_host.h
  // After a self-restart, these take the place of the config file, --flags-dir and the default
  // host.
  std::optional<SettingTexts> inherited = {};
  // The configuration file, if the caller has read it already: a pipe can be read only once.
  std::optional<std::string> config_file_text = {};
};

// Print these texts and end the process with `code`: 0 after --help and --version, 2 for a bad flag, 1 for settings that don't go together.
struct Exit {
  int code = 0;
  std::string standard_output = {};
  std::string standard_error = {};
};

struct Loaded {
  Config config;
  std::unique_ptr<base::Logger> logger;
};

// The server's log outputs, as far as reading the settings needs them.
struct LoggerSource {
  std::unique_ptr<base::Logger> first;  // for what is logged before the configuration is known
  std::function<Result<std::unique_ptr<base::Logger>>(const LoggingConfig&)> make = {};
};

// Warnings and the reason of an Exit with code 1 go to the configured log, or to standard error before that is known.
std::variant<Loaded, Exit> load_config(const Invocation& invocation, base::FileSystem& files,
                                       LoggerSource loggers);

// For tools: the settings that a server would have, but with an empty data_dir if none is set. It
// opens no log, and logs only the fatal conflict between a flag and its variable.
Result<Config> read_config(const Invocation& invocation, base::FileSystem& files);

// Reads a file of settings, which may be a pipe. Errors: those of `files`; kInvalid if it is too
// large.
Result<std::string> read_settings_file(base::FileSystem& files, const std::string& path);

// What --version prints: the four lines of etcd and one with the version of etcd++.
std::string version_text();

}  // namespace etcd::config
