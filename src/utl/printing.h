// Prints the results of etcdutl in the formats of --write-out.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "base/error.h"
#include "cli/output.h"
#include "mvcc/hash.h"
#include "tl/expected.hpp"
#include "utl/snapshot_status.h"

namespace etcd::utl {

// Parses --write-out, and fails for formats that etcdutl does not support. Commands call it first.
tl::expected<cli::Format, cli::Failure> format_of(std::string_view name);

// kKeyNotFound gives kExitNotFound. kNotExist does not: a missing file says nothing about a key.
cli::Outcome outcome_of(const Status& status);

std::string print_status(const SnapshotStatus& status, cli::Format format);
std::string print_hash(const mvcc::HashKv& hash, cli::Format format);

// Quotes it for a shell, if need be.
std::string shell_word(const std::string& text);
// The command line with `flags` at its end, in the place of the flags of the same names. Each word
// of `flags` is a flag, or the value of the flag before it.
std::string command_with(const std::vector<std::string>& words,
                         const std::vector<std::string>& flags);

// The text to print after "Error: ".
std::string text_of(const Error& error);

}  // namespace etcd::utl
