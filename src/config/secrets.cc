#include "config/secrets.h"

#include "base/go_text.h"

namespace etcd::config {

namespace {

bool is_password(std::string_view name) { return base::lower_case(name).ends_with("password"); }

}  // namespace

std::string without_secret(std::string_view name, std::string_view value) {
  if (is_password(name)) return std::string(kSecret);
  const bool is_user = name.ends_with("discovery-user") || name == "ETCD_DISCOVERY_USER";
  const std::size_t colon = is_user ? value.find(':') : std::string_view::npos;
  if (colon == std::string_view::npos) return std::string(value);
  return std::string(value.substr(0, colon + 1)).append(kSecret);
}

// "--name=value", or "--name" and the value behind it.
std::vector<std::string> without_secrets(std::vector<std::string> command_line) {
  for (std::size_t i = 0; i < command_line.size(); ++i) {
    std::string& argument = command_line[i];
    if (!argument.starts_with('-')) continue;
    const std::size_t equals = argument.find('=');
    if (equals != std::string::npos) {
      argument = argument.substr(0, equals + 1) + without_secret(argument.substr(0, equals), argument.substr(equals + 1));
    } else if (i + 1 < command_line.size()) {
      command_line[i + 1] = without_secret(argument, command_line[i + 1]);
    }
  }
  return command_line;
}

}  // namespace etcd::config
