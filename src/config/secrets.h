// What must not be shown: passwords among the flags and the variables of the environment, which are logged at the start and shown by /debug/vars.
#pragma once

#include <string>
#include <string_view>
#include <vector>

namespace etcd::config {

// What stands for a secret.
inline constexpr std::string_view kSecret = "(secret)";

// Masks the password in each URL of the text, whether or not the URL is valid.
std::string without_url_passwords(std::string_view text);
// What may be shown of the value of a flag or a variable of that name: nothing where it is a
// password (--discovery-password, ETCD_DISCOVERY_PASSWORD, and others' variables like it), and only
// the name of --discovery-user=name:password. URLs lose their passwords.
std::string without_secret(std::string_view name, std::string_view value);
// A command line in which passwords are not shown.
std::vector<std::string> without_secrets(std::vector<std::string> command_line);

}  // namespace etcd::config
