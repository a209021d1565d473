#include "config/etcdpp_variables.h"

#include <cstdlib>
#include <string>

#include "base/go_text.h"
#include "config/flags.h"

namespace etcd::config {

namespace {

// These variables have no word for a choice's default: they are left unset instead.
Status set_from_variable(FlagValue flag, const std::string& variable, const std::string& text) {
  auto* const choice = std::get_if<Choice>(&flag);
  if (choice != nullptr) std::erase(choice->allowed, kAutomatic);
  const Status set = set_value(flag, text);
  if (set) return {};
  if (choice == nullptr) {
    return fail(Errc::kInvalid, "invalid value " + base::go_quote(text) + " for " + variable +
                                    ": " + set.error().detail);
  }
  return fail(Errc::kInvalid, variable + " can only be " + list_choices(*choice) + ", or not set");
}

}  // namespace

Status read_etcdpp_variables(Config& config) {
  Config overridden;  // takes the values that are only checked
  for (const char* name : {"space-alarm", "index-file", "move-pages", "progress-on-read"}) {
    const std::string variable = environment_name(name).insert(4, "PP");
    const char* const text = std::getenv(variable.c_str());
    if (text == nullptr || *text == '\0') continue;
    const FlagSet flags(config.is_set(name) ? overridden : config);
    TRY(set_from_variable(flags.find(name).value, variable, text));
  }
  return {};
}

}  // namespace etcd::config
