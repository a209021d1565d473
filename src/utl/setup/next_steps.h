// Prints how changed files get to their members and clients. The output is a shell script.
#pragma once

#include <cstdint>

#include "pki/ca_directory.h"

namespace etcd::utl {

enum class AfterInstall : std::uint8_t { kNothing, kBootstrap };

void print_next_steps(const pki::Tree& tree, const pki::CaDirectory& directory, AfterInstall after);

}  // namespace etcd::utl
