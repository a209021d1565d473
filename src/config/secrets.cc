#include "config/secrets.h"

#include "base/go_text.h"

namespace etcd::config {

namespace {

bool is_password(std::string_view name) { return base::lower_case(name).ends_with("password"); }

}  // namespace

// A password may contain "/" and "@", as the secret keys of AWS do.
std::string without_url_passwords(std::string_view text) {
  constexpr std::string_view kAfterScheme = "://";
  std::string shown;
  for (std::size_t at = 0; (at = text.find(kAfterScheme)) != std::string_view::npos;) {
    shown += text.substr(0, at + kAfterScheme.size());
    text.remove_prefix(at + kAfterScheme.size());
    const std::size_t host = text.substr(0, text.find(kAfterScheme)).rfind('@');
    const std::size_t colon = text.find_first_of(":/");
    if (host == std::string_view::npos || colon > host || text[colon] != ':') continue;
    shown.append(text.substr(0, colon + 1)).append(kSecret);
    text.remove_prefix(host);
  }
  return shown.append(text);
}

std::string without_secret(std::string_view name, std::string_view value) {
  if (is_password(name)) return std::string(kSecret);
  const bool is_user = name.ends_with("discovery-user") || name == "ETCD_DISCOVERY_USER";
  const std::size_t colon = is_user ? value.find(':') : std::string_view::npos;
  if (colon == std::string_view::npos) return without_url_passwords(value);
  return std::string(value.substr(0, colon + 1)).append(kSecret);
}

// "--name=value", or "--name" and the value behind it.
std::vector<std::string> without_secrets(std::vector<std::string> command_line) {
  for (std::size_t i = 0; i < command_line.size(); ++i) {
    std::string& argument = command_line[i];
    argument = without_url_passwords(argument);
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
