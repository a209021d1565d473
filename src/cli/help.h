// Help texts in cobra's layout.
#pragma once

#include <string>

#include "cli/command_line.h"

namespace etcd::cli {

// The help text from "Usage:" on.
std::string usage_text(const Program& program, const CommandPath& path);
// The whole text that `--help` prints.
std::string help_text(const Program& program, const CommandPath& path);
// "\n\nDid you mean this?..." for an unknown command; empty if no command's name is similar.
std::string suggestions(const Command& parent, std::string_view word);

}  // namespace etcd::cli
