// The tables of docs/reference/configuration.md: every flag with its default and meaning, made from
// the table that the server itself reads.
#pragma once

#include <string>

namespace etcd::config {

// One table for each section of --help, with the name that the configuration file uses.
std::string flag_reference();

}  // namespace etcd::config
