// Flag: one --flag of a tool, bound to the variable that it sets. Values are parsed and printed
// like in Go's pflag package, with the same error texts: scripts and etcd's tests compare them.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "base/byte_size.h"
#include "base/go_text.h"
#include "base/result.h"

namespace etcd::cli {

// The variable must outlive the flag; its initial value is the default. A vector takes
// comma-separated values, quoted as in CSV; repeated flags append to it.
using FlagValue = std::variant<bool*, std::int64_t*, std::uint64_t*, std::string*, base::Duration*,
                               std::vector<std::string>*, base::ByteSize>;

struct Flag {
  std::string_view name;
  FlagValue value;
  std::string_view help;  // a word in `back quotes` stands for the value in the help text
  char letter = 0;        // -w
  bool is_required = false;
  bool* was_given = nullptr;                   // becomes true once the flag is set
  std::vector<std::string_view> choices = {};  // offered by shell completion

  bool is_set = false;            // updated by set_value()
  std::string default_text = {};  // the default, once set_value() has replaced it
};

// The variable's value as the help shows it: "5s", "[127.0.0.1:2379]".
std::string print_value(const FlagValue& value);
// Sets the variable. kInvalid with Go's text, e.g. `time: missing unit in duration "5"`.
Status set_value(Flag& flag, std::string_view text);
// True if the flag can be given without a value.
inline bool is_switch(const Flag& flag) {
  return std::holds_alternative<bool*>(flag.value);
}

// The lines about the flags in a help text, sorted by name.
std::string flag_usages(std::vector<const Flag*> flags);

}  // namespace etcd::cli
